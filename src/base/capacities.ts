/**
 * The sizes of rings, logs, queues, windows, steps and caches. The code has to be right with any of them full, which a
 * small test never sees. So the simulator draws each of them small (test/sim/nodes/capacities.ts), and a new capacity
 * belongs here. Read one where it is used: a constant of another module that is computed from it keeps its first value.
 */

// Lanes and batches.

/** The ring of a lane that carries parts to a shard. */
export const requestRingBytes = 4 * 1024 * 1024;
/** The ring of a lane that carries replies back. */
export const replyRingBytes = 2 * 1024 * 1024;
/** The most parts that a door has in a lane. */
export const maxLaneParts = 8192;
/** The most runs in a batch. A part's marks for replicas have to fit into half of `streamMarksMax`. */
export const maxBatchRuns = 4000;
/** A longer command does not go through a ring, since it is cheaper to hand its memory over than to copy it. */
export const maxRingCommandBytes = 256 * 1024;
/** The least room with which a record of replies opens. */
export const replyRecordBytesMin = 8 * 1024;
/** The most room with which it opens. */
export const replyRecordBytesMax = 256 * 1024;
/** A run ends when it has reached this size, so that the door looks for room again. */
export const maxRunBytes = 32 * 1024;
/** The most commands of a read that a door parses before it executes them. */
export const directRunCommandsMax = 64;
/** Their replies are handed to the client's output once they have so many bytes. */
export const directReplyBytesMax = 16 * 1024;
/** The most of them that take one place in the AOF and in the stream for replicas, with the locks of all. */
export const writesPerHoldMax = 64;
/** With an AOF, a run of at least so many commands may be queued instead. */
export const pipelineCommandsMin = 4;
/** Memory up to this size is kept for the next part. */
export const partKeptBytes = 256 * 1024;
/** A shared batch takes no further client once it has so many commands, which stay in the processor's cache. */
export const sharedCommandsMax = 1024;
/** The same for its bytes. */
export const sharedBytesMax = 128 * 1024;
/** Workers begin before the end of a turn once there are so many private batches for them. */
export const privateBatchesMax = 8;
/** The objects of each kind that are kept for later batches, beside those for two batches over all shards. */
export const pooledBatchesMax = 64;
/** The marks of clients' replies that are kept for later ones. */
export const pooledMarksMax = 1024;
/** Memory for the door's replies is kept up to this size. */
export const keptLocalBytes = 256 * 1024;
/** Small messages are copied into pieces of memory of this size. */
export const slabBytes = 64 * 1024;
/** A command with more arguments shares its batch with no other client. */
export const sharedArgcMax = 1024;
/** The most parts that a thread executes before it sees to its other work. */
export const partsInRowMax = 256;
/** The most quick commands whose time is taken together. */
export const quickPartsMax = 64;
/**
 * The most work that is short. It takes about as long as a thousand quick commands; to wake a worker and be woken by it
 * takes some hundred.
 */
export const shortElements = 32_768;
/**
 * Commands that are executed together may have so many arguments before their keys are checked for compressed values.
 */
export const unseenArgumentsMax = 256;
/** A command keeps so many bytes plain of the cold values and compressed nodes that it is done with. */
export const lentBytesMax = 4 * 2 ** 20;
/** The bytes that commands may copy at worst before their keys are looked up to know better. */
export const unseenBytesMax = 16 * 2 ** 20;
/** The free bytes that an effect log needs, since a door does not wait for the log thread. */
export const effectBytesMin = 4 * 1024 * 1024;

// Clients.

/**
 * The number of a client's commands that a batch takes at first. The door does not know how long replies will be, so
 * the number doubles with each batch whose replies were small enough. A client that never reads costs bounded memory.
 */
export const initialWindow = 64;
/** The most that this number grows to. */
export const maxWindow = 1024;
/** The size of a batch's replies above which a client's window becomes narrower. */
export const windowReplyBytes = 1024 * 1024;
/** Once the door itself has answered with so many bytes in one turn, the client's further commands are put off. */
export const maxLocalBytes = 1024 * 1024;
/** The most bytes that are read of a client whose shards have work enough. */
export const maxWaitingInputBytes = 64 * 1024;
/** A client with so many bytes of large replies to read has its next commands put off, as long as it reads. */
export const pacedBytes = 2 * 1024 * 1024;
/** The least number of bytes by which half a command is completed. More are copied in vain, and fewer cost calls. */
export const completedBytes = 4 * 1024;
/** The most bytes of a client's input that are searched for keys on disk at a time. */
export const prefetchedBytesMax = 64 * 1024;
/** The longest blocking command whose copy is kept after its wait. */
export const waitKeptBytes = 1024;
/** The memory that is kept for serving the next blocked client. */
export const waiterKeptBytes = 64 * 1024;
/** A transaction with more memory than this is not used again. */
export const transactionKeptBytes = 16 * 1024;
/** A client stays with its door for now if it has more bytes of input, output or queued commands. */
export const movedClientBytesMax = 64 * 1024;
/** So many clients move at a time, which takes the main thread and both doors a few milliseconds. */
export const movedClientsMax = 100;
/** The size of its commands from which on a pipeline for other nodes takes no more. */
export const forwardedBytesMax = 1024 * 1024;
/** The same on a client's own link to the primary of a group, with the memory that keeps track of the commands. */
export const relayedBytesMax = 8 * 1024 * 1024;
/** Whenever so many bytes have come for a client from other nodes, the door writes them and applies its limits. */
export const forwardedReportBytes = 64 * 1024;
/** Replies of other nodes wait for the end of the turn while a client's output is shorter than this. */
export const forwardedDeferredBytes = 16 * 1024;
/** The door's own replies that a pipeline takes among those of the other node. */
export const forwardedLocalBytesMax = 64 * 1024;
/** Up to this size a write to another node is a copy, and the buffer is used again. */
export const linkCopiedBytesMax = 64 * 1024;
/** The number of answered commands from which on a link's queue is moved to the start of its arrays. */
export const linkCompactedCount = 4096;
/** A member reads no further replies from the primary for a client that has yet to take so many bytes. */
export const relayPendingBytesMax = 1024 * 1024;

// Between threads.

/** Each of the two rings between a door and the main thread. */
export const mailboxRingBytes = 1024 * 1024;
/** Doors' reports for the command logs. The main thread reads so many in about a millisecond. */
export const reportQueueBytes = 32 * 1024;
/** The first size of the memory in which the main thread answers a script's command. */
export const answerFirstBytes = 64 * 1024;
/** The size up to which the memory is kept for the next question. */
export const answerKeptBytes = 1024 * 1024;
/** The memory that is kept for a shard's next messages. */
export const newsKeptBytes = 64 * 1024;
/** The number of samples of the load for which fewer threads must have been enough before some end. */
export const calmSamples = 150;

// Caches.

/** The places of a cache of scripts' texts, digests or names. A power of two. */
export const cachedArgumentCount = 256;
/** The longest argument that is kept. */
export const cachedArgumentBytesMax = 16 * 1024;
/** The most compiled scripts that a thread keeps. */
export const compiledScriptsMax = 2000;
/** The most scripts of which a link remembers that the other node has them. A node may forget older ones. */
export const givenScriptsMax = 500;
/** The memory that is kept for a script's next command. */
export const madeCommandKeptBytes = 1024 * 1024;
/** The memory that is kept for the replies to a script's commands. */
export const scriptReplyKeptBytes = 1024 * 1024;

// Files.

/** The largest size of each shard's log of effects that are not written yet. A shard waits when it is full. */
export const effectLogBytes = 64 * 1024 * 1024;
/** Each shard's log for one snapshot. The walk through the keys fills half of it, and the rest is for writers. */
export const snapshotLogBytes = 2 * 2 ** 20;
/** The size of the chunks in that log, which are taken only when they are whole. */
export const snapshotChunkBytes = 64 * 1024;
/** Each shard's second log for a snapshot, for values that find no room in the first. Its pages are seldom touched. */
export const overflowLogBytesMin = 8 * 2 ** 20;
/** Fewer shards have larger ones, up to this size in all. */
export const overflowLogsBytes = 32 * 2 ** 20;
/** A step of a snapshot's walk ends after so many keys or so. */
export const walkStepKeys = 64;
/** It also ends with the bucket in which it has come to so many bytes. */
export const walkStepBytes = 64 * 1024;
/** A snapshot's chunks that wait for their turn go to a file beyond this, which is small beside the memory reserve. */
export const spoolBytesMax = 2 * 2 ** 20;
/** The bytes of chunks that are handed on from one source before all logs are looked at again. */
export const mergedBytesAtOnce = 128 * 1024;
/** A snapshot's strings are compressed in batches of about so many bytes, which take a few milliseconds. */
export const packedBatchBytes = 512 * 1024;
/** Another thread for that may start after so many bytes, which take about as long as its start. */
export const bytesPerPackingThread = 32 * 2 ** 20;
/** The file does not go on while more bytes than this are still to be handed on. */
export const snapshotPausingBytes = 2 * 2 ** 20;
/** A snapshot's receiver is judged by so many bytes, which is more than the buffers of a connection take at once. */
export const receiverJudgedBytes = 16 * 2 ** 20;
/** With no more data, shards write the first bases of an AOF at once, while clients wait. */
export const lockedBaseBytesMax = 4 * 1024 * 1024;
/** The log through which the keys of an AOF's base are written as commands. */
export const baseRingBytes = 64 * 1024;
/** The bytes of a file that are read at a time while it is loaded. */
export const fileWindowBytes = 1 << 20;
/** The distance between the positions of an AOF that recovery remembers to find a batch again. */
export const landmarkBytes = 4 << 20;
/** A step of a load reads about so many bytes, which takes a fraction of a millisecond. */
export const loadStepBytes = 32 * 1024;
/** The most sections in a chunk of loaded keys. */
export const loadSectionsMax = 256;
/** A shard's share of a chunk of loaded keys. An order costs about as much as to store a tenth of these bytes. */
export const loadShareBytes = 512 * 1024;
/** A smaller snapshot is read in the time that a thread takes to start. */
export const loadThreadBytesMin = 64 * 2 ** 20;
/** The commands of a Redis AOF are executed in pieces of about this size. */
export const foreignChunkBytes = 32 * 1024;
/** The entries of a shard's queue of reads from disk. A power of two. */
export const coldQueueLength = 4096;
/** The largest value on disk that is looked for in the system's memory. More takes as long as many commands. */
export const coldBytesAtHandMax = 64 * 1024;
/** The most bytes in one object of an archive, before compression. Half as many are uploaded without delay. */
export const archiveObjectBytes = 16 * 2 ** 20;
/** The most moments in one such object. */
export const archiveMarksMax = 10_000;
/** The most bytes that are handed to the archive at a time. */
export const archiveSliceBytes = 256 * 1024;
/** The bytes of the backlog that are copied for an object in one turn. */
export const archiveCopiedBytesMax = 2 ** 20;

// Replication.

/** Each shard's log of effects that the main thread has not taken for replicas yet. */
export const streamLogBytes = 16 * 1024 * 1024;
/** Each door's log of the effects of its batches, which it has put in order. */
export const doorLogBytes = 2 * 1024 * 1024;
/** The marks of each of these logs. A power of two. */
export const streamMarksMax = 8192;
/** The backlog is made of blocks of this size. */
export const backlogBlockBytes = 128 * 1024;
/** The most blocks that it keeps for later. */
export const backlogSpareBlocksMax = 64;
/** The most bytes that a replica is given at once. */
export const feedPieceBytes = 64 * 1024;
/** The most bytes that wait for a replica outside of the backlog. */
export const feedWaitingBytesMax = 1024 * 1024;
/** A snapshot pauses while more of its bytes wait for a replica. */
export const syncWaitingBytesMax = 1024 * 1024;
/** The bytes of the stream that are written to a backup's file at a time. */
export const streamFilePieceBytes = 128 * 1024;
/** While so many rounds wait for replicas, further writes gather for the next (server/replication/group-commit.ts). */
export const roundsInFlightMax = 2;
/** They do behind a single round that has so many bytes of the stream. */
export const busyRoundBytes = 2048;
/** A replica stops reading from its primary while so many bytes wait. */
export const primaryWaitingBytesMax = 4 * 1024 * 1024;
/** The memory for one read from a primary. Less than an eighth of that is copied out of it. */
export const primaryReadBytes = 256 * 1024;
/** A piece of a primary's stream ends behind the command with which it becomes longer than this. */
export const receivedPieceBytes = 2 * 1024 * 1024;
/** The most bytes that are executed in the turn that has read them, without waiting in the connection. */
export const receivedAtOnceBytesMax = 256 * 1024;
/** The first size of the memory for pieces. */
export const receivedFirstBytes = 64 * 1024;
/** Memory for them beyond this, which larger transactions have needed, is given back. */
export const receivedKeptBytes = 16 * 1024 * 1024;
/** The most bytes of the stream that a replica's main thread parses in one turn. */
export const parsedBytesMax = 1024 * 1024;
/** The most bytes that it copies in one turn. */
export const streamCopiedBytesMax = 4 * 1024 * 1024;
/** Fewer commands of the stream are not worth waking the workers for. */
export const routedCommandsMin = 64;
/** They are if they have so many bytes. */
export const routedBytesMin = 64 * 1024;
/** To hash the keys of so many commands takes less time than to wake a worker that has none of them. */
export const hashedHereMax = 128;
/** A worker takes so many commands of the stream at a time to hash, and to execute. */
export const routedStretch = 256;

// Slot migration.

/** The size of each shard's log of keys and changes that the door has not sent yet. */
export const tapBytes = 8 * 1024 * 1024;
/** The bytes that are taken from such a log at a time. With its command, a piece stays below `maxRingCommandBytes`. */
export const migrationPieceBytes = 255 * 1024;
/** When more bytes than this are sent and not applied yet, the walk waits. They fill 100 MB a second over 160 ms. */
export const migrationWindowBytes = 16 * 1024 * 1024;
/** The destination answers at once while fewer bytes wait to be executed, or for its replicas to confirm them. */
export const importWaitingBytesMax = 2 * 1024 * 1024;
/** It has its shards execute about so many commands at a time, for which its own clients may wait. */
export const importBatchCommands = 4096;
/** A slot that has left is freed whole once it has no more keys than this. */
export const droppedKeysAtOnce = 512;
/** The bytes that MIGRATE sends at a time. */
export const migratedKeyPieceBytes = 64 * 1024;

// Memory.

/**
 * V8 collects garbage soon after a thread has got 64 MB of memory outside its heap. A start with up to three shards
 * does without that.
 */
export const initialArenaBytes = 16 * 1024 * 1024;
/** An arena grows by at least so many pages. */
export const arenaGrowthPages = 1024;
/** The most victims that a round of eviction chooses. */
export const victimsMax = 128;
/** A step of eviction frees so many blocks of deleted values. */
export const freedBlocksPerStep = 256;
/** Or it compresses, or moves to disk, about so many bytes. */
export const movedBytesPerStep = 64 * 1024;
/** An incomplete list of candidates for eviction offers enough choice at this length. */
export const ampleCandidateCount = 16_384;

// Reserved address space, of which memory is taken as needed.

/**
 * The most data of one shard. The system lays the shards' memories side by side. At a distance of a power of two, their
 * headers and tables would compete for the same few places in the processor's cache and TLB.
 */
export const arenaBytesMax = 16 * 1024 * 1024 * 1024 - 17 * 64 * 1024;
/** What a further thread reserves with base/thread-limits.ts, its heap and its rings included. */
export const threadReservedBytes = 420 * 1024 * 1024;
/** The most clients. A process may have so many files open where nobody has changed Linux's limit. */
export const clientCountMax = 1 << 20;
/** The counts of rate limits. */
export const allowanceBytes = 1024 * 1024;
/** The rules of all users. */
export const userLinesBytes = 16 * 1024 * 1024;
/** The places of the table of channels that have subscribers. A power of two. */
export const audiencePlacesMax = 1 << 22;
/** The list of patterns and prefixes that have listeners. */
export const audienceListBytesMax = 16 * 1024 * 1024;
/** The bits of a key's hash by which doors say that they track it. */
export const trackedHashBits = 18;
/** The texts of scripts. */
export const scriptRecordsBytes = 64 * 1024 * 1024;
/** The texts of function libraries. */
export const librariesBytes = 15 * 1024 * 1024;
/** The definitions of indexes. */
export const definitionsBytes = 16 * 1024 * 1024;
