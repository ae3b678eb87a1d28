/** What the live page shows of the latency of a node's requests in the last ten seconds. */
import { waitCauses } from '../../base/wait-causes.ts';
import { type Fields, pairsOf, rowsNamed } from '../../health/info-fields.ts';

interface Row {
  readonly name: string;
  readonly us: number;
  readonly medianUs: number;
  readonly p99Us: number;
  readonly maxUs: number;
}

/** What nobody has waited for is left out. */
export interface WaitFigures {
  readonly total: Row | undefined;
  readonly causes: readonly Row[];
  readonly replicas: readonly Row[];
}

export function waitFiguresOf(info: Fields): WaitFigures {
  const named = (name: string): Row[] => rowOf(name, pairsOf(info.get(`request_${name}`) ?? ''));
  return {
    total: named('total')[0],
    causes: waitCauses.flatMap(named),
    replicas: rowsNamed(info, /^request_replica\d+$/).flatMap((row) => rowOf(row.get('address')!, row)),
  };
}

function rowOf(name: string, row: Fields): Row[] {
  const number = (field: string): number => Number(row.get(field));
  return number('count') > 0 ? [{ name, us: number('usec'), medianUs: number('p50'), p99Us: number('p99'), maxUs: number('max') }] : [];
}
