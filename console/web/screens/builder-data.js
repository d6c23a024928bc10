// The part of the panel editor that chooses the data without SQL.

import { h } from '../base/nodes.js';
import { check, choice, entry, group, removeButton } from './builder-inputs.js';
import { DEVICE, TWIN, aggregates, isSingle, newForm, pathText, tests } from './dashboard-query.js';
import { isOverTime } from './dashboard-values.js';
import { chartNumber, isBookkeeping, label as nameOf } from './devices-fields.js';
import { caption, describe } from './shared-types.js';

/** @typedef {import('./dashboard-query.js').Form} Form */
/** @typedef {import('./builder-sources.js').Field} Field */
/** @typedef {import('./builder-inputs.js').Option} Option */
/** @typedef {import('../api').DashboardPanel['kind']} Kind */

const MOST_FILTERS = 8,
  MOST_COLUMNS = 12;

/** @param {string[]} path */
const keyOf = (path) => JSON.stringify(path);

/** Reports whether SQL can convert a non-numeric field into a number. @param {Field} field */
const isConvertible = ({ path, type, examples = [] }) =>
  path[0] !== TWIN &&
  (type === 'boolean' || (type === 'text' && examples.some((v) => !isNaN(chartNumber(v)))));

/** @param {Kind} kind @param {Form} form */
const aggregatesFor = (kind, { source }) =>
  Object.entries(aggregates).filter(
    ([name]) =>
      ({ none: kind === 'table', last: source !== 'latest', increase: source === 'messages' })[
        name
      ] ?? true,
  );

/** The names that counters usually have. */
const COUNTER = /energy|volume|total|count|consum|kwh|liter|litre|pulse|heat|water|gas/i;

/** Reports whether a field divides the readings of a meter without beginning another series. @param {string[]} path */
const isOfDevice = (path) => path[0] === TWIN || keyOf(path) === keyOf(DEVICE);

/** @param {Form} form @param {string} name a key of `aggregates` @param {Field[]} numbers */
function switchAggregate(form, name, numbers) {
  form.aggregate = name;
  if (name !== 'increase') return;

  const counter = [{ path: form.field }, ...numbers].find((f) => COUNTER.test(nameOf(f.path)));
  form.field = counter?.path ?? form.field;
  if (!isOfDevice(form.by)) form.by = [];
  if (!isOfDevice(form.alsoBy ?? [])) form.alsoBy = undefined;
}

/** Returns the fields of messages that can be a state. @param {Field[]} fields */
const statesAmong = (fields) =>
  fields.filter((f) => f.path[0] !== TWIN && f.type !== 'number' && !isBookkeeping(nameOf(f.path)));

/**
 * Replaces the choices that a kind cannot have, and fills in those that are missing.
 * @param {Kind} kind @param {Form} form @param {Field[] | null} fields
 */
export function complete(kind, form, fields) {
  if (!aggregatesFor(kind, form).some(([name]) => name === form.aggregate)) form.aggregate = 'avg';
  if (!fields) return;
  const isGone = (/** @type {string[]} */ path) =>
    !fields.some((f) => keyOf(f.path) === keyOf(path));
  const convertible = [
    ...fields.filter(isConvertible).map((f) => f.path),
    ...(form.cast ?? []).filter(isGone),
  ];
  const cast = convertible.filter((path) =>
    [form.field, form.second ?? []].map(keyOf).includes(keyOf(path)),
  );
  form.cast = cast.length ? cast : undefined;
  if (kind === 'states') {
    const states = statesAmong(fields);
    form.state ??= (
      states.find((f) => f.type === 'boolean' && f.examples) ??
      states.find((f) => f.examples) ??
      states[0]
    )?.path;
  }
  if (form.field.length) return;
  form.field = fields.find((f) => f.type === 'number')?.path ?? [];
  if (!form.columns.length) form.columns = fields.slice(0, 4).map((f) => f.path);
}

/** Adapts a form to the kind that the user has just chosen. @param {Kind} kind @param {Form} form @param {Field[] | null} fields */
export function switchKind(kind, form, fields) {
  if (isOverTime(kind) && form.source === 'latest') switchSource(form, 'messages');
  if (kind === 'map' || kind === 'alarms' || (kind === 'gauge' && !form.topic))
    switchSource(form, 'latest');
  if (kind === 'states' && !form.by.length && !form.topic) form.by = DEVICE;
  if (kind === 'table' && form.aggregate !== 'increase' && !form.period) form.aggregate = 'none';
  // A single bar says no more than a number.
  if (kind === 'bar' && !form.by.length)
    form.by = fields?.find((f) => f.type === 'text')?.path ?? [];
}

/** @param {Form} form @param {string} value of the Source field */
function switchSource(form, value) {
  const topic = /^topic (.*)/.exec(value)?.[1] ?? '';
  const source = /** @type {Form['source']} */ (topic ? 'topic' : value);
  if (topic || form.topic) {
    Object.assign(form, newForm({ source, topic, aggregate: form.aggregate }), {
      alsoBy: undefined,
      second: undefined,
      state: undefined,
      byWindow: topic ? true : undefined,
    });
    return;
  }
  // Messages and latest values have the same fields, except for the state of the connection.
  const stays = (/** @type {string[]} */ path) => keyOf(path) !== keyOf([TWIN, 'connectionState']);
  form.source = source;
  form.by = stays(form.by) ? form.by : [];
  form.columns = form.columns.filter(stays);
  form.filters = form.filters.filter((f) => stays(f.field));
}

/**
 * @param {object} o
 * @param {Kind} o.kind
 * @param {Form} o.form is changed in place
 * @param {ReturnType<typeof import('./builder-sources.js').sources>} o.known
 * @param {import('../api').DashboardVariable[]} o.variables
 * @param {() => void} o.changed
 * @param {import('../base/nodes.js').Child} o.period
 */
export function dataFields({ kind, form, known, variables, changed, period }) {
  const loaded = known.fields(form),
    fields = loaded ?? [];
  const numbers = fields.filter(
    (f) => f.type === 'number' || (form.source !== 'latest' && isConvertible(f)),
  );
  const find = (/** @type {string[]} */ path) => fields.find((f) => keyOf(f.path) === keyOf(path));
  /** Two fields can have the same label, so a label is followed by the name. @param {string[]} path */
  function textOf(path) {
    if (keyOf(path) === keyOf(DEVICE)) return 'Device';
    const { label, unit } = describe((!form.topic && known.types()) || [], path);
    return caption({ unit }, label ? `${label} · ${pathText(path)}` : pathText(path));
  }
  /** @template T @param {(value: T) => unknown} f @returns {(value: T) => void} */
  const then = (f) => (value) => {
    f(value);
    changed();
  };

  /** @param {string} label @param {string[]} path @param {Field[]} among @param {(path: string[], type: Field['type']) => unknown} set @param {string} [none] */
  function fieldChoice(label, path, among, set, none) {
    // The chosen field stays on offer, even if no recent message has it.
    const paths = [...(none ? [[]] : []), ...among.map((f) => f.path), path];
    const options = new Map(paths.map((p) => [keyOf(p), textOf(p) || none || '']));
    return choice(
      label,
      keyOf(path),
      [...options],
      then((key) => set(JSON.parse(key), find(JSON.parse(key))?.type ?? 'text')),
    );
  }

  function source() {
    const topics = new Set([...(known.topics() ?? []), ...(form.topic ? [form.topic] : [])]);
    const options = [
      ['messages', 'Messages of devices'],
      ...(isOverTime(kind) ? [] : [['latest', 'Latest values of devices']]),
      ...[...topics].map((topic) => [`topic ${topic}`, `Topic ${topic}`]),
    ];
    const value = form.topic ? `topic ${form.topic}` : form.source;
    return choice(
      'Source',
      value,
      /** @type {Option[]} */ (options),
      then((next) => switchSource(form, next)),
    );
  }

  function columns() {
    const chosen = form.columns.map(keyOf);
    const all = new Map([...fields.map((f) => f.path), ...form.columns].map((p) => [keyOf(p), p]));
    const toggle = (/** @type {string[]} */ path, /** @type {boolean} */ on) => {
      const others = form.columns.filter((p) => keyOf(p) !== keyOf(path));
      form.columns = on ? [...others, path].slice(-MOST_COLUMNS) : others;
    };
    return h(
      'div',
      { class: 'whole checks', role: 'group', 'aria-label': 'Columns' },
      [...all].map(([key, path]) =>
        check(
          textOf(path),
          chosen.includes(key),
          then((on) => toggle(path, on)),
        ),
      ),
    );
  }

  const isIncrease = kind !== 'states' && form.aggregate === 'increase';
  const keys = isIncrease ? fields.filter((f) => isOfDevice(f.path)) : fields;
  const grouping = () => [
    fieldChoice(
      'Group by',
      form.by,
      keys,
      (by, byType) => Object.assign(form, { by, byType }),
      'No groups',
    ),
    form.by.length > 0 &&
      form.source !== 'latest' &&
      fieldChoice(
        'And by',
        form.alsoBy ?? [],
        keys,
        (alsoBy, alsoByType) => Object.assign(form, { alsoBy, alsoByType }),
        'Nothing else',
      ),
    !isOverTime(kind) &&
      !form.period &&
      form.by.length > 0 &&
      choice(
        'Order',
        form.lowest ? 'lowest' : 'highest',
        [
          ['highest', 'Highest first'],
          ['lowest', 'Lowest first'],
        ],
        then((v) => (form.lowest = v === 'lowest')),
      ),
  ];

  /** @param {import('./dashboard-query.js').Filter} filter @param {number} i */
  function filterRow(filter, i) {
    const name = `filter ${i + 1}`,
      list = `filter-examples-${i}`;
    /** @type {Option[]} */
    const byVariable = variables.map((v) => [`@${v.name}`, `is the chosen ${v.label || v.name}`]);
    return h(
      'div',
      { class: 'whole item' },
      fieldChoice(`(Field of ${name})`, filter.field, fields, (field, type) =>
        Object.assign(filter, { field, type }),
      ),
      choice(
        `(Test of ${name})`,
        filter.test,
        [...Object.entries(tests), ...byVariable],
        then((test) => (filter.test = test)),
      ),
      !filter.test.startsWith('@') && [
        entry(
          `(Value of ${name})`,
          filter.value,
          then((value) => (filter.value = value)),
          { list, required: true, placeholder: filter.test === 'IN' ? 'a, b, c' : 'value' },
        ),
        h(
          'datalist',
          { id: list },
          find(filter.field)?.examples?.map((v) => h('option', { value: String(v) })),
        ),
      ],
      removeButton(`Remove ${name}`, () => {
        form.filters.splice(i, 1);
        changed();
      }),
    );
  }

  function addFilter() {
    const { path, type } = fields[0] ?? { path: DEVICE, type: 'text' };
    form.filters.push({ field: path, type, test: '=', value: '' });
    changed();
  }

  const ofStates = kind === 'states',
    rows = !ofStates && form.aggregate === 'none',
    needsField = !ofStates && !rows && form.aggregate !== 'count';
  return [
    kind !== 'map' &&
      kind !== 'alarms' &&
      group(
        'Data',
        h('div', { class: 'whole' }, source()),
        ofStates
          ? fieldChoice(
              'Field',
              form.state ?? [],
              statesAmong(fields),
              (field) => (form.state = field),
            )
          : choice(
              'Calculate',
              form.aggregate,
              aggregatesFor(kind, form),
              then((name) => switchAggregate(form, name, numbers)),
            ),
        needsField && fieldChoice('Field', form.field, numbers, (field) => (form.field = field)),
        needsField &&
          loaded &&
          !numbers.length &&
          h(
            'small',
            { class: 'whole late' },
            'The recent data of this source has no numbers. Choose another source, or calculate the count.',
          ),
        !rows && !isSingle(kind) && grouping(),
        (kind === 'timeseries' || kind === 'columns') &&
          !isIncrease &&
          fieldChoice(
            'Second axis',
            form.second ?? [],
            numbers,
            (field) => (form.second = field.length ? field : undefined),
            'None',
          ),
        period,
        rows && columns(),
      ),
    group(
      'Filters',
      form.filters.map(filterRow),
      form.filters.length < MOST_FILTERS &&
        h(
          'div',
          { class: 'whole' },
          h('button', { type: 'button', click: addFilter }, 'Add filter'),
        ),
    ),
  ];
}
