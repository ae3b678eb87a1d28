/** Where a group, or a node that forwards, answers otherwise than one server. The docs have a line for each. */
export interface Exception {
  /** Words of that line. */
  readonly says: string;
  /** The cases, each as `script: title`; all without it. */
  readonly cases?: RegExp;
  /** The steps whose answers may differ. Without it the cases are not played. */
  readonly lines?: RegExp;
}

export const ofGroup: readonly Exception[] = [
  { says: 'Ids of clients are large', lines: /^CLIENT ID$/ },
  { says: 'its own clients', cases: /: CLIENT (KILL closes other|LIST knows subscribers)/ },
  { says: 'without ids include the links of replicas', lines: /^CLIENT (LIST|KILL) TYPE (replica|slave|master)$/i },
  { says: 'an error such as OOM shows only then', cases: /: memory that is full/, lines: /^(SET a 1|EXEC)$/ },
  { says: 'WAIT counts the replicas', cases: /: WAIT without replicas/ },
  { says: 'It is refused if it also has AUTH, HELLO, CLIENT', cases: /^transactions: (commands about the connection|the protocol changes|configuration in)|: subscriptions begin and end in a/ },
];

export const ofCluster: readonly Exception[] = [
  { says: 'Clients with `CLIENT TRACKING` see one node alone', cases: /^tracking:/ },
  { says: '`SSUBSCRIBE` and `HIMPORT` are still redirected', cases: /^pubsub: (RESET ends|PUBSUB tells|CLIENT LIST knows|scripts publish|channels and patterns count)/ },
  { says: 'sends one command for each slot', cases: /: (CLIENT REPLY|a pipeline over many slots)/, lines: /^!raw .*M[SG]ET/ },
  { says: 'so they fail on keys of other nodes', cases: /^(scripting|functions):/, lines: /^(EVAL\w* .*redis\.p?call.* 0( |$)|FCALL\w* \w+ 0( |$))/ },
  { says: 'the count of `PUBLISH` and the like concern only the node that executes it', cases: /^pubsub: in a transaction/ },
  { says: 'A transaction for another node cannot have commands such as', cases: /^transactions: (commands about|a failed SELECT|the protocol changes|configuration in|a transaction with commands of the door)/ },
  { says: 'executes them itself, for this node alone', cases: /: (CLIENT KILL closes other|CLIENT (UN)?PAUSE|memory that is full|flags where memory)/ },
  { says: "a client's own message may come before the reply", cases: /: a subscriber of RESP3/ },
  { says: 'asks all primaries that have slots', cases: /: WAIT without replicas/ },
];
