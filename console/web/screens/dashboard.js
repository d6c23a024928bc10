// One dashboard: a grid of panels with one time range and its variables.
//
// dashboard-choice.js and dashboard-wall.js list the parameters of the address. With `do=edit`, the
// panels have controls. Everything that edits is in builder.js, which viewers never load.

import { amend, href } from '../base/address.js';
import { Failure, get, now, path } from '../base/api.js';
import { sentence } from '../base/editor.js';
import { clock, counted, ms, when, zoneName } from '../base/format.js';
import { keys } from '../base/keys.js';
import { h } from '../base/nodes.js';
import { badge, command, copy, empty, operand, problem, said, waiting } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { chosenRange, dataRequest, rangeButtons, timeAxis } from './dashboard-choice.js';
import { valueOf, variableControl, withDevice } from './dashboard-choice.js';
import { dataFeed } from './dashboard-data.js';
import { layout } from './dashboard-layout.js';
import { columnHeading } from './dashboard-names.js';
import { panelView } from './dashboard-panel.js';
import { panelPreview } from './dashboard-preview.js';
import { startButton } from './dashboard-start.js';
import { wallMode } from './dashboard-wall.js';
import { showZone } from './dashboard-zone.js';
import { calendarRanges, fixed, isLive } from './result-choice.js';
import { rangeForm } from './result-controls.js';
import { dayName, periodName } from './result-periods.js';
import { loadTypes } from './shared-types.js';

/** @typedef {import('../api').Dashboard} Dashboard */
/** @typedef {import('../api').DashboardPanel} Panel */
/**
 * @typedef {object} Context what the builder needs of the page
 * @property {string} name
 * @property {URLSearchParams} query
 * @property {AbortSignal} signal
 * @property {Dashboard} dashboard the newest version that the page knows
 * @property {(dashboard: Dashboard) => void} take shows another version
 * @property {() => void} redraw
 * @property {() => string} range the chosen range, or '' if it is fixed
 * @property {import('./dashboard-panel.js').Surroundings['heading']} heading
 * @property {(signal: AbortSignal, arrived: Parameters<typeof panelPreview>[2]) => ReturnType<typeof panelPreview>} preview
 */

/** @param {unknown} error */
const isNotFound = (error) => error instanceof Failure && error.status === 404;

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export async function open(page, { id: name, query }, signal) {
  const back = () => h('a', { href: href('dashboards') }, 'Dashboards');
  const heading = () => h('div', { class: 'title' }, h('h1', {}, name), back());
  const absent = () => {
    const text = `There is no dashboard named “${name}”, or it is not meant for you, or you may read none of its panels.`;
    return [heading(), h('section', { class: 'sheet' }, empty(text))];
  };
  page.append(heading(), waiting('Loading the dashboard'));
  const read = () => get(path`dashboards/${name}`, { signal });
  const [dashboard, builderModule, links, types] = await Promise.all([
    read().catch((e) => (isNotFound(e) ? null : Promise.reject(e))),
    may('put_dashboard') ? import('./builder.js') : null,
    may('get_resource') ? import('./resource-links.js') : null,
    loadTypes(signal),
  ]);
  if (signal.aborted) return;
  if (!dashboard) {
    page.replaceChildren(...absent());
    return;
  }
  page.replaceChildren();

  /** @type {Context} */
  const ctx = {
    name,
    query,
    signal,
    dashboard,
    take,
    redraw: () => redraw(),
    range: () => chosenRange(query, ctx.dashboard).last,
    heading: (panel, column, withUnit) => columnHeading(types, panel, column, withUnit),
    preview: (until, arrived) => panelPreview(ctx, until, arrived),
  };
  /** @type {Map<string | undefined, ReturnType<typeof panelView>>} */
  const views = new Map();
  /** The dashboard was deleted, or is no longer meant for the user. Only new data ends this state. */
  let isGone = false;
  const feed = dataFeed(signal, arrived);
  /** @type {import('./dashboard-panel.js').Surroundings} */
  const surroundings = {
    name,
    zoom: (from, to) => change(fixed(from, to), true),
    redraw: ctx.redraw,
    heading: ctx.heading,
    tiles: () => feed.data?.tiles,
    download: () => (wall.isOn() ? undefined : download),
  };
  const wall = wallMode(page, query, signal, ctx.redraw);
  const builder = builderModule?.builder(ctx);
  /** The controls that edit. A wall display has none. */
  const tools = () => (wall.isOn() ? undefined : builder);
  const isEditing = () => Boolean(tools()) && query.get('do') === 'edit';
  const chosenValues = () =>
    (ctx.dashboard.variables ?? []).map(
      (v) => `${v.label || v.name}: ${valueOf(v.name, query, feed.data) || 'All'}`,
    );
  const zoneNote = () => ctx.dashboard.timeZone && `Times in ${zoneName()}`;

  const redraw = view(page, signal, () => {
    if (isGone) return absent();
    const { title, description, panels, hiddenPanels } = ctx.dashboard;
    const range = chosenRange(query, ctx.dashboard);
    return [
      h(
        'div',
        { class: isEditing() ? 'title editing' : 'title' },
        h('h1', {}, title),
        status(),
        h('span', {}, wall.isOn() ? summary() : description),
        h(
          'span',
          { class: 'end' },
          !wall.isOn() && startButton(name, query),
          !wall.isOn() && h('button', { type: 'button', click: copyLink }, 'Copy link'),
          !wall.isOn() && h('button', { type: 'button', click: () => print() }, 'Print'),
          h(
            'button',
            { type: 'button', click: () => wall.set(!wall.isOn()) },
            wall.isOn() ? 'Exit full screen' : 'Full screen',
          ),
          tools()?.buttons(),
        ),
      ),
      h('p', { class: 'on-paper' }, scope()),
      !wall.isOn() && [controls(), !range.last && rangeForm(range, change)],
      trouble(),
      tools()?.notices(),
      panels.length
        ? h(
            'div',
            {
              class: feed.error ? 'tiles stale' : 'tiles',
              'aria-busy': feed.outdated && !feed.error,
            },
            tiles(),
          )
        : h(
            'section',
            { class: 'sheet invitation' },
            h('h2', {}, 'This dashboard has no panels yet'),
            tools()?.invitation(),
          ),
      hiddenPanels
        ? h(
            'p',
            { class: 'left-out' },
            `This page leaves out ${counted(hiddenPanels, 'panel')} whose data you may not read.`,
          )
        : null,
      !wall.isOn() && links?.linksButton('dashboard', name),
      !wall.isOn() && command('dashboard', 'export', operand(name)),
    ];
  });

  function status() {
    if (feed.error) return feed.data && badge('warn', 'Not up to date');
    return isLive(ctx.range()) && badge('good', 'Live');
  }

  /** @type {import('./dashboard-panel.js').Download} */
  async function download(panel, result, axis) {
    try {
      const { savePanel } = await import('./dashboard-csv.js');
      await savePanel(name, panel, result, axis);
    } catch (e) {
      said.set(`No file was saved. ${sentence(/** @type {Error} */ (e).message)}`);
    }
  }

  /** Says what a printed page covers. It gives dates, because “Last month” would soon be wrong. */
  function scope() {
    if (!feed.data) return '';
    const range = [ms(feed.data.from), ms(feed.data.to)];
    const moment = (/** @type {number} */ t) => `${dayName(t)} ${clock(t).slice(0, 5)}`;
    const hasDays = range.every((t) => clock(t) === '00:00:00');
    return [
      hasDays ? periodName(range) : range.map(moment).join(' to '),
      ...chosenValues(),
      `Time zone ${zoneName()}`,
      `As of ${moment(feed.at)}`,
    ].join(' · ');
  }

  /** Says in words what the controls would show. */
  function summary() {
    const { last, from, to } = chosenRange(query, ctx.dashboard);
    return [
      last ? (calendarRanges[last] ?? `Last ${last}`) : `${when(from)} to ${when(to)}`,
      ...chosenValues(),
      zoneNote(),
    ]
      .filter(Boolean)
      .join(' · ');
  }

  function controls() {
    const shown = { from: ms(feed.data?.from) || now() - 3600_000, to: ms(feed.data?.to) || now() };
    return h(
      'div',
      { class: 'controls choice' },
      ctx.dashboard.variables?.map((v) =>
        h(
          'div',
          { key: v.name, class: 'variable' },
          variableControl(v, query, feed.data, change),
          tools()?.variableButton(v),
        ),
      ),
      tools()?.addVariableButton(),
      zoneNote() && h('small', { class: 'zone' }, zoneNote()),
      rangeButtons(query, ctx.dashboard, shown, change),
    );
  }

  function trouble() {
    const { error, data, at } = feed;
    if (!error) return null;
    if (!data) return problem(error);
    return h(
      'p',
      { class: 'notice', role: 'alert' },
      `${sentence(/** @type {Error} */ (error).message)} The panels show the data of ${when(at)}. The page keeps trying.`,
    );
  }

  function tiles() {
    const axis = timeAxis(query, feed.data, ctx.dashboard);
    if (feed.error && !feed.data) return null;
    // The editor shows the stored sizes, so that a panel follows its corner.
    const boxes = isEditing() ? [] : layout(ctx.dashboard.panels);
    return ctx.dashboard.panels.map((panel, i) => {
      const box = boxes[i];
      const { id, kind, title, width = 6, height = 2 } = panel;
      const one = views.get(id) ?? panelView(signal, surroundings);
      views.set(id, one);
      return h(
        'section',
        {
          key: id,
          class: `sheet tile ${kind}-tile${kind === 'number' && width <= 4 ? ' half' : ''}`,
          'aria-label': title || id,
          style: {
            '--width': width,
            '--height': height,
            ...(box && {
              '--area': `${box.y + 1} / ${box.x + 1} / span ${box.height} / span ${box.width}`,
            }),
          },
          ...tools()?.tileAttributes(panel),
        },
        one.draw(
          withDevice(panel, query, feed.data),
          feed.data?.panels.find((p) => p.id === id)?.result,
          axis,
        ),
        tools()?.tileControls(panel),
      );
    });
  }

  /** @param {import('../base/address.js').Query} parameters @param {boolean} [step] Back undoes the change */
  function change(parameters, step = false) {
    amend(parameters, { step });
    follow();
  }

  function follow() {
    feed.follow(path`dashboards/${name}/data`, () => dataRequest(query, ctx.dashboard));
    redraw();
  }

  /** @param {Dashboard} next */
  function take(next) {
    if (signal.aborted) return; // an edit can end after the user has left
    ctx.dashboard = next;
    showZone(next.timeZone);
    nameTab();
    for (const [id, one] of views) {
      if (next.panels.some((p) => p.id === id)) continue;
      one.close();
      views.delete(id);
    }
    follow();
  }

  function nameTab() {
    document.title = `${isGone ? name : ctx.dashboard.title} · Dashboards · gemello`;
  }

  let rereading = false;
  async function arrived() {
    isGone = feed.error ? isGone || isNotFound(feed.error) : false;
    if (isGone) {
      for (const one of views.values()) one.close();
      views.clear();
    }
    nameTab();
    redraw();
    const known = ctx.dashboard;
    if (rereading || feed.error || feed.data?.etag === known.etag) return;
    rereading = true;
    const next = await read().catch(() => known); // the next answer leads here again
    rereading = false;
    if (ctx.dashboard === known && next.etag !== known.etag) take(next);
  }

  function copyLink() {
    const shared = new URLSearchParams(query);
    shared.delete('do');
    const link = new URL(href('dashboards', name, shared), location.href);
    copy(link.href, 'Link copied. Each user sees the panels that they may read.');
  }

  keys(signal, {
    f: ['Show the dashboard in full screen', () => wall.set(!wall.isOn())],
  });
  document.addEventListener('keydown', (e) => e.key === 'Escape' && wall.set(false), { signal });
  signal.addEventListener('abort', () => showZone());
  take(dashboard);
}
