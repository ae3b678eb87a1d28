/** For `setupFiles` of jest, which awaits this function: each test file begins with a clean server, and all clients of ioredis connect to it. */
import { redirectClients } from './redirect/redirect-clients.ts';
import { sharedServer } from './shared-server.ts';

// Others that require this file do not call the function. Their server starts with the first client.
redirectClients();

export default async function startFile(): Promise<void> {
  await sharedServer();
}
