/** Sends orders that all shards have to carry out completely. */
import { DamageError, PersistenceError } from '../../persistence/persistence-error.ts';
import type { OrderAnswer, ShardOrder } from '../../shard/shard-orders.ts';
import type { Host } from '../host.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'order'>;

/** Sends one order to each shard and waits for all answers. Throws PersistenceError with the first failure. */
export async function carryOut(server: Surroundings, make: (shard: number) => ShardOrder): Promise<OrderAnswer['result'][]> {
  return (await server.order(make)).map(resultOf);
}

/** Throws PersistenceError if the order has failed. */
export function resultOf(answer: OrderAnswer): OrderAnswer['result'] {
  throwFailure(answer);
  return answer.result;
}

export function throwFailure({ failure, damage }: Pick<OrderAnswer, 'failure' | 'damage'>): void {
  if (damage !== undefined) throw new DamageError(damage.finding, damage.remedy);
  if (failure !== undefined) throw new PersistenceError(failure);
}
