/** The errors about path hashes alone. */
export const foreignPathCursor = 'ERR cursor does not belong to the requested prefix';
