/** Makes histograms of the latency of requests, from `INFO requeststats`. */
import { pairsOf } from '../../health/info-fields.ts';
import type { Exposition, Labels } from './exposition.ts';

/** `name` is `total`, a cause, or `replica` with a number. */
export function addRequestLatency(metrics: Exposition, name: string, value: string): void {
  const row = pairsOf(value);
  const number = (field: string): number => Number(row.get(field));
  const addHistogram = (metric: string, labels: Labels): void => {
    for (const field of row.keys().filter((each) => each.startsWith('le_'))) {
      metrics.add('histogram', metric, number(field), { ...labels, le: String(Number(field.slice('le_'.length)) / 1e6) }, '_bucket');
    }
    metrics.add('histogram', metric, number('count'), { ...labels, le: '+Inf' }, '_bucket');
    metrics.add('histogram', metric, number('usec') / 1e6, labels, '_sum');
    metrics.add('histogram', metric, number('count'), labels, '_count');
  };
  if (row.has('address')) {
    addHistogram('tessera_replica_confirmation_seconds', { replica: row.get('address')! });
  } else if (name === 'total') {
    addHistogram('tessera_request_duration_seconds', {});
    metrics.add('counter', 'tessera_slow_requests_total', number('slow_count'));
  } else {
    addHistogram('tessera_request_wait_seconds', { cause: name });
    metrics.add('counter', 'tessera_slow_request_wait_seconds_total', number('slow_usec') / 1e6, { cause: name });
  }
}
