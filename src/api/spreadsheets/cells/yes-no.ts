/** Yes and no, as people and spreadsheets write them. */
export const yes = /^(?:yes|y|true|1(?:[.,]0+)?|x|ja|j|wahr|oui|vrai|sí|si|verdadero|vero)$/i;
export const no = /^(?:no|n|false|0(?:[.,]0+)?|nein|falsch|non|faux|falso)$/i;
