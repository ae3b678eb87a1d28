/**
 * The type of a field that begins as a small integer, and may get a fraction or a large value later. The build has V8
 * store it as a float from the start (boot/plain-fields.ts).
 */
export type Float = number;
