/** Patterns for a cell that says yes or no in an imported table, in several languages. */
export const saysYesPattern = /^(?:yes|y|true|1(?:[.,]0+)?|x|ja|j|wahr|oui|vrai|sí|si|verdadero|vero)$/i;
export const saysNoPattern = /^(?:no|n|false|0(?:[.,]0+)?|nein|falsch|non|faux|falso)$/i;
