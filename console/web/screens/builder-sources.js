// What a panel can read: the topics, and the fields that recent messages, rows and twins have.

import { call, get, path } from '../base/api.js';
import { LATITUDE, LONGITUDE, pointOf } from './dashboard-point.js';
import { DEVICE, TWIN } from './dashboard-query.js';
import { fields, isBookkeeping, label, read } from './devices-fields.js';
import { ask } from './jobs-make.js';
import { loadTypes } from './shared-types.js';

/** @typedef {import('./dashboard-query.js').Type} Type */
/** @typedef {Pick<import('./dashboard-query.js').Form, 'source' | 'topic'>} Source */
/** @typedef {{ path: string[], type: Type, examples?: unknown[] }} Field */

/** The number of devices whose twins and latest values are searched for fields. */
const SAMPLE = 100;

/** Puts measurements before IDs, counters and times. @param {Field[]} all */
const ranked = (all) => {
  const rank = (/** @type {Field} */ f) =>
    isBookkeeping(label(f.path)) ? 2 : /^temp/i.test(label(f.path)) ? 0 : 1;
  return all.toSorted((a, b) => rank(a) - rank(b));
};

/** @param {string} topic @param {AbortSignal} signal @returns {Promise<Field[]>} */
async function recordFields(topic, signal) {
  /** @type {import('../api').SourceFields} */
  const found = await get(path`topics/${topic}/fields`, { signal });
  return ranked(
    found.fields
      .filter(
        (f) => !f.types.includes('record') && !f.types.includes('array') && f.path.every(Boolean),
      )
      .map(({ path, types }) => ({
        path,
        type:
          types.includes('float') || types.includes('bigint')
            ? 'number'
            : types.includes('bit')
              ? 'boolean'
              : 'text',
      })),
  );
}

/** Returns the numbers of the oldest readings. Topics and latest values may lack the fields of imported readings. @param {AbortSignal} signal @returns {Promise<Field[]>} */
async function importedFields(signal) {
  const body = { query: `SELECT TOP ${SAMPLE} * FROM devices`, from: 'start', by: 'measured' };
  const { rows } = await call('POST', 'sql', { body, signal, reads: true });
  // A reading has the fields that it would give a twin as latest values.
  const twins = rows.map((/** @type {unknown} */ latest) => ({ latest }));
  return deviceFields(twins).filter((f) => f.type === 'number' && f.path[0] !== 'PartitionId');
}

/** Returns a path in a twin as a form has it. @param {string[]} path */
const inForm = (path) => (path[0] === 'latest' ? path.slice(1) : [TWIN, ...path]);

/** Returns the fields and tags that hold a position. @param {any[]} rows @param {import('../api').TypeSummary[]} types */
function pointFields(rows, types) {
  const paths = [...fields(rows).values()].map((f) => f.path);
  // A position that is an object is one or two levels above its leaves.
  const sampled = paths
    .flatMap((path) => [path, path.slice(0, -1)])
    .filter((path) => path.length > 1 && rows.some((row) => pointOf(read(row, path))))
    .map(inForm);
  const declared = types
    .flatMap((t) => t.fields)
    .flatMap((f) => (f.type === 'point' ? [[f.name]] : []));
  const pairs = ['latest', 'tags'].flatMap((section) => {
    const names = paths.filter((p) => p.length === 2 && p[0] === section).map((p) => p[1]);
    const pair = [LATITUDE, LONGITUDE].map((like) => names.find((name) => like.test(name)));
    return pair.every(Boolean) ? [inForm([section, pair.join(', ')])] : [];
  });
  return [
    ...new Map([...declared, ...sampled, ...pairs].map((path) => [label(path), path])).values(),
  ];
}

/** @param {any[]} rows @returns {Field[]} */
function deviceFields(rows) {
  return [...fields(rows).values()]
    .filter((f) => f.values.size > 0)
    .map(({ path, values }) => {
      const examples = [...values],
        type = typeof examples[0];
      return {
        path: inForm(path),
        type: type === 'number' || type === 'boolean' ? type : 'text',
        examples,
      };
    });
}

/** Adds the fields of latest values, because recent messages may all be from a few busy devices. @param {Field[]} recent @param {Field[]} latest */
function withLatest(recent, latest) {
  const all = new Map(recent.map((f) => [label(f.path), f]));
  for (const f of latest) all.set(label(f.path), { ...f, ...all.get(label(f.path)) });
  return ranked([...all.values()]);
}

/**
 * Adds the fields of device types, which a sample of recent messages can lack.
 * @param {Field[]} sampled @param {import('../api').TypeSummary[]} types @returns {Field[]}
 */
function withDeclared(sampled, types) {
  const all = new Map(sampled.map((f) => [label(f.path), f]));
  for (const { name, type } of types.flatMap((t) => t.fields)) {
    const key = label([name]);
    if (type !== 'point')
      all.set(key, { ...all.get(key), path: [name], type: type === 'integer' ? 'number' : type });
  }
  return [...all.values()];
}

/** Loads each list when it is first asked for, and returns null until it is there. @param {AbortSignal} signal @param {() => void} changed */
export function sources(signal, changed) {
  /** @type {Map<string, any[] | null>} */
  const lists = new Map();
  /** @type {unknown} */
  let error = null;
  /** @type {Promise<void>[]} */
  const requests = [];

  /** @template T @param {string} key @param {() => Promise<T[]>} load @returns {T[] | null} */
  function cached(key, load) {
    if (!lists.has(key)) {
      lists.set(key, null);
      const request = load()
        .catch((e) => {
          error = e;
          return [];
        })
        .then((list) => {
          lists.set(key, list);
          if (!signal.aborted) changed();
        });
      requests.push(request);
    }
    return lists.get(key) ?? null;
  }

  const types = () => cached('types', () => loadTypes(signal));

  /** @type {Promise<any[]> | undefined} */
  let sampling;
  const sample = () =>
    (sampling ??= ask('SELECT deviceId, tags, properties, latest FROM devices', {
      size: SAMPLE,
      signal,
    }).then((page) => page.rows));

  return {
    types,
    /** The IDs of the first devices. */
    ids: () => cached('ids', async () => (await sample()).map((row) => String(row.deviceId))),
    points() {
      const declared = types();
      return declared && cached('points', async () => pointFields(await sample(), declared));
    },
    /** The IDs of some devices whose type has a writable field. */
    controllable() {
      const writable = types()?.filter((t) => t.devices && t.fields.some((f) => f.write));
      const devicesOf = (/** @type {{ devices: string }} */ t) =>
        ask(`SELECT deviceId FROM devices WHERE ${t.devices}`, { size: SAMPLE, signal });
      return writable
        ? cached('controllable', async () =>
            (await Promise.all(writable.slice(0, 10).map(devicesOf))).flatMap((page) =>
              page.rows.map((/** @type {any} */ row) => String(row.deviceId)),
            ),
          )
        : null;
    },
    /** The type of a device, as a list that is empty if the device has none. @param {string} id @returns {import('../api').TypeSummary[] | null} */
    typeOf: (id) =>
      cached(`type ${id}`, async () =>
        [(await get(path`devices/${id}/type`, { signal }).catch(() => null))?.type ?? []].flat(),
      ),
    get error() {
      return error;
    },
    /** Waits for the lists that have been asked for. */
    loaded: () => Promise.all(requests),
    topics: () =>
      cached('topics', async () => {
        /** @type {{ topics: import('../api').Topic[] }} */
        const { topics } = await get('topics', { signal });
        const { hub } = await get('status', { signal });
        return topics.map((t) => t.topic).filter((name) => !name.startsWith(`${hub}.`));
      }),
    rules: () =>
      cached('rules', async () => {
        /** @type {{ rules: { name: string }[] }} */
        const { rules } = await get('alarm-rules', { signal });
        return rules.map((rule) => rule.name);
      }),
    /** @param {Source} from @returns {Field[] | null} */
    fields({ source, topic }) {
      if (source === 'topic') return cached(`topic ${topic}`, () => recordFields(topic, signal));
      const ofDevices = cached('devices', async () => deviceFields(await sample()));
      const recent =
        source === 'messages' ? cached('messages', () => recordFields('devices', signal)) : [];
      const declared = types();
      if (!ofDevices || !recent || !declared) return null;
      const sent = withLatest(
        recent,
        ofDevices.filter((f) => f.path[0] !== TWIN),
      );
      const described = withDeclared(sent, declared);
      const lacksNumbers = source === 'messages' && !described.some((f) => f.type === 'number');
      const imported = lacksNumbers ? cached('imported', () => importedFields(signal)) : [];
      if (!imported) return null;

      /** @type {Field[]} */
      const state = [
        { path: [TWIN, 'connectionState'], type: 'text', examples: ['Connected', 'Disconnected'] },
      ];
      return [
        { path: DEVICE, type: 'text' },
        ...[...described, ...imported].filter((f) => label(f.path) !== DEVICE[0]),
        ...ofDevices.filter((f) => f.path[0] === TWIN),
        ...(source === 'latest' ? state : []),
      ];
    },
  };
}
