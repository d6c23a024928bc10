// The dialog that adds, changes or removes a variable.

import { amend } from '../base/address.js';
import { h } from '../base/nodes.js';
import { problem } from '../base/parts.js';
import { check, choice, entry } from './builder-inputs.js';
import { sources } from './builder-sources.js';
import { formDialog } from './dashboard-dialog.js';
import {
  DEVICE,
  TWIN,
  bracketed,
  fieldName,
  formOf,
  pathText,
  withForm,
} from './dashboard-query.js';
import { slug } from './dashboard-slug.js';
import { same, write } from './devices-fields.js';

/** @typedef {import('../api').Dashboard} Dashboard */
/** @typedef {import('../api').DashboardVariable} Variable */
/** @typedef {import('./dashboard-query.js').Form} Form */
/**
 * @typedef {object} Listing a query that lists the values of a field
 * @property {string} text
 * @property {'sql' | 'devices'} language
 * @property {string} query
 * @property {string} topic empty for a field of devices
 * @property {import('./builder-sources.js').Field} field
 */

/** The ways to give the choices, other than a listing. */
const WAYS = {
  values: 'A list that I type',
  any: 'Any text',
  sql: 'The result of a SQL query',
  devices: 'The result of a device query',
};

/**
 * Returns the query for the values of a tag. A panel that goes by dated tags has rows for former values too,
 * such as a tenant who has moved out. Only the readings have those, and they take longer to list.
 * @param {Dashboard} dashboard @param {string[]} path @returns {Pick<Listing, 'language' | 'query'>}
 */
function tagListing({ panels }, path) {
  /** @param {Form | null} form */
  const hasFormerValues = (form) =>
    form?.aggregate === 'increase' ||
    (form?.source === 'messages' &&
      form.datedTags &&
      [form.by, form.alsoBy].some((by) => same(by, path)));

  if (!panels.map(formOf).some(hasFormerValues)) {
    const name = write(path.slice(1));
    return { language: 'devices', query: `SELECT ${name} FROM devices GROUP BY ${name}` };
  }

  const tag = path.slice(2).map(bracketed).join('.');
  const former = `SELECT DISTINCT $tags.${tag} AS choice FROM devices`;
  return {
    language: 'sql',
    query: `${former}\nUNION SELECT DISTINCT tags.${tag} AS choice FROM $twins`,
  };
}

/** Returns listings for the devices, and for the topics that the panels read. @param {Dashboard} dashboard @param {ReturnType<typeof sources>} known @returns {Listing[]} */
function listings(dashboard, known) {
  const ofTwins = (known.fields({ source: 'latest', topic: '' }) ?? []).filter(
    (f) => f.path[0] === TWIN && f.path[1] === 'tags',
  );
  const topics = new Set(dashboard.panels.flatMap((p) => formOf(p)?.topic || []));
  /** @type {Listing[]} */
  const all = [
    {
      text: 'Device IDs',
      language: 'devices',
      query: 'SELECT deviceId FROM devices',
      topic: '',
      field: { path: DEVICE, type: 'text' },
    },
  ];
  for (const field of ofTwins) {
    const text = `Values of ${pathText(field.path)}`;
    all.push({ text, ...tagListing(dashboard, field.path), topic: '', field });
  }
  for (const topic of topics) {
    for (const field of known
      .fields({ source: 'topic', topic })
      ?.filter((f) => f.type === 'text') ?? []) {
      const query = `SELECT DISTINCT ${field.path.map(bracketed).join('.')} FROM ${bracketed(topic)}`;
      all.push({
        text: `Values of ${pathText(field.path)} in the topic ${topic}`,
        language: 'sql',
        query,
        topic,
        field,
      });
    }
  }
  return all;
}

/**
 * Returns the field of a panel's source that holds the values of a listing. In another source, this
 * is the field with the same name, such as the column site of a topic for tags.site.
 * @param {Listing} listing @param {Form} form @param {ReturnType<typeof sources>} known
 */
function counterpart({ topic, field }, form, known) {
  if (form.topic === topic) return field;
  const name = fieldName(field.path);
  return known.fields(form)?.find((f) => f.type === field.type && fieldName(f.path) === name);
}

/** Changes the filters of all panels that have a form. @param {Dashboard} dashboard @param {(form: Form) => Form['filters']} filters */
function refilter(dashboard, filters) {
  dashboard.panels = dashboard.panels.map((panel) => {
    const form = formOf(panel);
    return form ? withForm(panel, { ...form, filters: filters(form) }) : panel;
  });
}

/** Returns a name for queries that no other variable has. @param {string} label @param {Variable[]} others */
function freeName(label, others) {
  const stem = slug(label, '_')
    .slice(0, 24)
    .replace(/^(?![a-z])/, 'v');
  let name = stem;
  for (let n = 2; name === 'bucket' || others.some((v) => v.name.toLowerCase() === name); n++)
    name = `${stem}${n}`;
  return name;
}

/** @param {import('./builder.js').Editing} editing @param {Variable | null} original null for a new variable */
export function editVariable({ page, save }, original) {
  const life = new AbortController();
  const known = sources(AbortSignal.any([page.signal, life.signal]), () => dialog.redraw());
  const state = {
    label: original ? original.label || original.name : '',
    way:
      !original || original.devices
        ? 'devices'
        : original.sql
          ? 'sql'
          : original.values
            ? 'values'
            : 'any',
    query: original
      ? (original.sql ?? original.devices ?? '')
      : listings(page.dashboard, known)[0].query,
    /** The user writes the query, even if it equals a listing. */
    byHand: Boolean(original?.dialect),
    postgres: original?.dialect === 'postgres',
    values: original?.values?.join('\n') ?? '',
    default: String(original?.default ?? ''),
    all: !original?.required,
    filter: true,
    error: /** @type {unknown} */ (null),
  };
  /** @param {keyof typeof state} name */
  const set = (name) => (/** @type {unknown} */ value) => {
    Object.assign(state, { [name]: value });
    dialog.redraw();
  };
  const listing = () =>
    state.byHand
      ? undefined
      : listings(page.dashboard, known).find(
          (l) => l.language === state.way && l.query === state.query,
        );

  function label() {
    const path = listing()?.field.path;
    if (!path) return '';
    return same(path, DEVICE) ? 'Device' : fieldName(path).replace(/^./, (c) => c.toUpperCase());
  }

  /** @param {string} value */
  function chooseWay(value) {
    const found = listings(page.dashboard, known).find((l) => l.query === value);
    Object.assign(state, found ? { way: found.language, query: found.query } : { way: value });
    set('byHand')(!found);
  }

  function fields() {
    const chosen = listing();
    /** @type {[string, string][]} */
    const options = listings(page.dashboard, known).map((l) => [l.query, l.text]);
    return [
      h(
        'p',
        {},
        'A variable is a menu above the panels, such as a site or a device. Panels can filter by its value.',
      ),
      choice(
        'Choices',
        chosen?.query ?? state.way,
        [...options, ...Object.entries(WAYS)],
        chooseWay,
      ),
      state.way === 'values' &&
        entry('Values, one on each line', state.values, set('values'), { rows: 4, required: true }),
      !chosen &&
        (state.way === 'sql' || state.way === 'devices') &&
        entry('Query, whose first column lists the choices', state.query, set('query'), {
          rows: 3,
          required: true,
        }),
      !chosen &&
        state.way === 'sql' &&
        check('Use the PostgreSQL dialect', state.postgres, set('postgres')),
      entry('Label', state.label, set('label'), { placeholder: label(), required: !label() }),
      entry('Default value', state.default, set('default'), {
        placeholder: state.all ? 'All' : 'The first choice',
      }),
      check('Offer the choice All', state.all, set('all')),
      !original &&
        chosen &&
        check('Filter the existing panels that have this field', state.filter, set('filter')),
      original &&
        h('small', {}, 'Queries use this variable as ', h('code', {}, `@${original.name}`), '.'),
      state.error ? problem(state.error) : null,
    ];
  }

  /** @param {string} name @returns {Variable} */
  function variable(name) {
    const texts = state.values
      .split('\n')
      .map((text) => text.trim())
      .filter(Boolean);
    const numeric =
      state.way === 'values'
        ? texts.every((text) => String(Number(text)) === text)
        : listing()?.field.type === 'number';
    // A value that the user has not touched keeps its type.
    const typed = (/** @type {string} */ text) =>
      [original?.default, ...(original?.values ?? [])].find(
        (v) => v !== undefined && String(v) === text,
      ) ?? (numeric && isFinite(Number(text)) ? Number(text) : text);
    return {
      name,
      label: state.label.trim() || label(),
      dialect: state.postgres && state.way === 'sql' && !listing() ? 'postgres' : undefined,
      required: !state.all || undefined,
      default: state.default ? typed(state.default) : undefined,
      ...(state.way === 'values'
        ? { values: texts.map(typed) }
        : state.way !== 'any' && { [state.way]: state.query }),
    };
  }

  let seen = original;
  /** @param {Dashboard} d */
  function store(d) {
    const all = (d.variables ??= []),
      name = original?.name ?? freeName(state.label.trim() || label(), all);
    const index = all.findIndex((v) => v.name === name),
      chosen = listing();
    if (index >= 0 && !same(all[index], seen)) {
      seen = all[index];
      throw new Error('Somebody else has changed this variable. Save again to replace it.');
    }
    all[index < 0 ? all.length : index] = variable(name);
    if (original || !chosen || !state.filter) return;
    refilter(d, (form) => {
      const field = counterpart(chosen, form, known);
      return field && !form.filters.some((f) => same(f.field, field.path))
        ? [...form.filters, { field: field.path, type: field.type, test: `@${name}`, value: '' }]
        : form.filters;
    });
  }

  /** @param {Variable} variable */
  async function remove({ name }) {
    try {
      await save((d) => {
        d.variables = d.variables?.filter((v) => v.name !== name);
        refilter(d, (form) => form.filters.filter((f) => f.test !== `@${name}`));
        const mention = new RegExp(`@${name}\\b`);
        const user = d.panels.find((p) => mention.test(p.sql ?? p.devices ?? p.device ?? ''));
        if (user)
          throw new Error(
            `The panel ${user.title ?? user.id} uses @${name}. Edit that panel first.`,
          );
      });
      amend({ [`var-${name}`]: null });
      dialog.close();
    } catch (e) {
      set('error')(e);
    }
  }

  const dialog = formDialog({
    title: original ? 'Edit variable' : 'Add variable',
    action: 'Save variable',
    fields,
    aside: () =>
      original && h('button', { type: 'button', click: () => remove(original) }, 'Remove variable'),
    async save() {
      // The new filters depend on the fields of every panel's source.
      for (const form of page.dashboard.panels.flatMap((p) => formOf(p) ?? [])) known.fields(form);
      await known.loaded();
      return save(store);
    },
  });
  dialog.signal.addEventListener('abort', () => life.abort());
}
