/**
 * Does what the templates do with `lookup`, where they cannot: before a rollback, and under tools that only render the chart. It refuses the
 * changes that _changes.tpl refuses, and generates the passwords that are missing. PLAN says what is about to be applied.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';

const { PLAN, TOKEN_FILE, KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
const { name, namespace, wanted, refusals, secrets, rollback } = JSON.parse(PLAN);
const units = { '': 1, m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40 };

try {
  const running = await call('GET', `/apis/apps/v1/namespaces/${namespace}/statefulsets/${name}`);
  const refusal = running && (refusalOfPods(running) ?? refusalOfVolumes(running.spec.volumeClaimTemplates?.[0].spec) ?? await refusalOfPasswords(running));
  if (refusal !== undefined) throw new Error(refusal);
  for (const secret of secrets) await generate(secret);
} catch (error) {
  console.error(`${name}: ${error.cause?.message ?? error.message}`);
  if (rollback !== undefined) {
    console.error('Nothing has changed. Helm refuses upgrades until you remove its record of this rollback:');
    console.error(`  kubectl delete -n ${namespace} secret -l owner=helm,name=${rollback.release},status=pending-rollback`);
  }
  process.exitCode = 1;
}

function refusalOfPods({ metadata: { annotations }, spec: { replicas } }) {
  const was = (fact) => annotations[`tessera/${fact}`];
  const becomesGroup = was('mode') === 'single' && wanted.mode === 'group';
  if (was('mode') !== wanted.mode && !becomesGroup) return refusals.mode.replace('%s', was('mode'));
  if (was('witness') !== wanted.witness && (wanted.mode === 'cluster' || becomesGroup)) return refusals.witness;
  if (was('tls') !== wanted.tls && wanted.mode !== 'single' && replicas > 0) return refusals.tls;
  const changesBoth = ['primaries', 'replicas'].every((fact) => was(fact) !== undefined && was(fact) !== wanted[fact]);
  if (changesBoth && replicas === Number(was('pods'))) return refusals.shape;
  if ((replicas || Number(was('pods'))) <= Number(wanted.pods)) return undefined;
  if (wanted.mode === 'cluster') return refusals.slots;
  return replicas > 0 && was('transient') === 'true' ? undefined : refusals.members;
}

function refusalOfVolumes(claim) {
  if ((claim !== undefined) !== wanted.persistence.enabled) return refusals.storage;
  if (claim === undefined) return undefined;
  if ((claim.storageClassName ?? '') !== wanted.persistence.storageClass) return refusals.storage;
  const size = claim.resources.requests.storage;
  const growth = mebibytes(wanted.persistence.size) - mebibytes(size);
  if (growth === 0) return undefined;
  return growth > 0 ? refusals.grow : refusals.shrink.replace('%s', size);
}

/** A password is retired when a rollout without it is complete. So an upgrade that is stuck, as on a misspelled Secret, can be rolled back. */
async function refusalOfPasswords(running) {
  if (rollback === undefined) return undefined;
  const completed = await call('GET', `/apis/apps/v1/namespaces/${namespace}/controllerrevisions/${running.status.currentRevision}`);
  const inUse = [running, completed?.data ?? running].map(({ spec }) => JSON.parse(spec.template.metadata.annotations?.['tessera/password-sources'] ?? '{}'));
  for (const [user, source] of Object.entries(rollback.passwords)) {
    const present = inUse.flatMap((sources) => sources[user] ?? []);
    if (present.length > 0 && !present.includes(source)) return refusals.password.replace('%s', user);
  }
  return undefined;
}

function mebibytes(quantity) {
  const [, number, unit] = /^([\d.]+)(.*)/.exec(quantity);
  return Math.floor((Number(number) * units[unit]) / 2 ** 20);
}

/** A Secret that exists keeps its password, and gets the annotations that keep it from being pruned. */
async function generate({ metadata, key, entries }) {
  const path = `/api/v1/namespaces/${namespace}/secrets`;
  const found = await call('GET', `${path}/${metadata.name}`);
  const stringData = found?.data?.[key] ? {} : { ...entries, [key]: randomBytes(16).toString('hex') };
  if (found === undefined) await call('POST', path, { metadata, stringData });
  else await call('PATCH', `${path}/${metadata.name}`, { metadata, stringData });
}

/** Resolves with undefined if GET finds nothing. */
async function call(method, path, object) {
  const headers = {
    Authorization: `Bearer ${readFileSync(TOKEN_FILE, 'utf8').trim()}`,
    'Content-Type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
  };
  const url = `https://${host.includes(':') ? `[${host}]` : host}:${port}${path}`;
  const response = await fetch(url, { method, headers, ...(object && { body: JSON.stringify(object) }) });
  const answer = await response.json();
  if (method === 'GET' && response.status === 404) return undefined;
  if (!response.ok) throw new Error(answer.message);
  return answer;
}
