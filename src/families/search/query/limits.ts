/** The limits of queries and expressions. They bound the time for parsing, which is not interrupted, and the search thread's heap. */

/** The query's text, and the values of parameters as often as it uses them. Vectors do not count. */
export const queryBytesMax = 256 * 1024;
/** Words, tags, ranges and circles. */
export const termsMax = 10_000;
/** The words outside phrases and tags, each of which takes some 20 microseconds to stem. */
export const wordsMax = 1000;
/** Prefixes, suffixes, wildcards, fuzzy words and vector ranges, each of which may scan a dictionary or a field. */
export const scansMax = 100;
export const patternBytesMax = 256;
/** The terms that all patterns and fuzzy words of a query stand for in one shard. */
export const expandedTermsMax = 100_000;
/** The nesting of a query or an expression. */
export const depthMax = 128;
/** The count of KNN, and the window of FT.HYBRID. */
export const resultsMax = 1_000_000;
export const argumentsMax = 20_000;
/** The names behind RETURN, and the properties of an aggregation. */
export const propertiesMax = 1024;
export const expressionBytesMax = 16 * 1024;
export const computedStringBytesMax = 1024 * 1024;
/** The strings that the functions of an expression read for one row. */
export const readStringBytesMax = 16 * 1024 * 1024;
/** The steps of an aggregation. */
export const stepsMax = 128;
/** The rows, groups and hits that one query holds at a time. */
export const heldBytesMax = 256 * 1024 * 1024;
/** What all queries and cursors of a node hold together. Those that hold less than `smallHeldBytes` go on beyond it. */
export const nodeHeldBytesMax = 512 * 1024 * 1024;
export const smallHeldBytes = 1024 * 1024;
export const cursorsPerIndexMax = 128;
export const cursorIdleMsMax = 300_000;
/** A tag of HIGHLIGHT, and the words that get tags in one value. */
export const highlightTagBytesMax = 256;
export const highlightedWordsMax = 100_000;
