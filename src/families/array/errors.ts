/** What commands about arrays say. */
export const invalidArrayIndex = 'ERR invalid array index';
export const arrayIndexOverflow = 'ERR array index overflow';
export const insertIndexOverflow = 'ERR insert index overflow';
export const invalidRingSize = 'ERR invalid size';
export const ringSizeNotPositive = 'ERR size must be positive';
export const invalidItemCount = 'ERR invalid COUNT';
export const limitNotPositive = 'ERR LIMIT must be positive';
export const rangeTooLong = 'ERR range exceeds maximum of 1000000 items';
export const unknownOperation = 'ERR unknown operation';
export const matchWantsValue = 'ERR MATCH requires a value argument';
export const tooManyPredicates = 'ERR too many predicates, maximum is 250';
export const emptyExpression = 'ERR regular expression is empty';
export const backReferences = 'ERR regular expression backreferences are not supported';
export const expressionTooLong = 'ERR regular expression is too long, maximum is 2048 bytes';
export const searchTooCostly = 'ERR predicates take too many steps, use simpler ones or a shorter range';

export function invalidExpression(reason: string): string {
  return `ERR invalid regular expression: ${reason}`;
}
