/** Counts the libraries that a thread has loaded at their first use, so that time limits can leave that time out. */
export const codeLoads = { count: 0 };
