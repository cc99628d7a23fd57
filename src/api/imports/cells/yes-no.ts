/** Yes and no, as people and spreadsheets write them. */
export const yesPattern = /^(?:yes|y|true|1(?:[.,]0+)?|x|ja|j|wahr|oui|vrai|sí|si|verdadero|vero)$/i;
export const noPattern = /^(?:no|n|false|0(?:[.,]0+)?|nein|falsch|non|faux|falso)$/i;
