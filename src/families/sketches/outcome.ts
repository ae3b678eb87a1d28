/** What has become of an item that was to be added to a filter. Those above `added` are failures. */
export const Outcome = { present: 0, added: 1, full: 2, cannotGrow: 3, tooCostly: 4 } as const;
