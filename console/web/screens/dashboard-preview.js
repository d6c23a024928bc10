// Shows a panel that is not saved yet, with the page's range and variables.
//
// The page hands this function to the builder. If the builder imported it, the builder's script would
// have a second copy of everything that draws a panel.

import { h } from '../base/nodes.js';
import { problem } from '../base/parts.js';
import { dataRequest, timeAxis, withDevice } from './dashboard-choice.js';
import { dataFeed } from './dashboard-data.js';
import { panelView } from './dashboard-panel.js';

/** @typedef {import('../api').DashboardPanel} Panel */

/** @typedef {Pick<import('../api').Dashboard, 'range' | 'timeZone'>} Settings */

/** How long after the last change the query runs, in ms. */
const TYPING = 300;

/**
 * @param {import('./dashboard.js').Context} page
 * @param {AbortSignal} signal
 * @param {(result?: import('../api').DashboardResult) => void} arrived
 */
export function panelPreview(page, signal, arrived) {
  const view = panelView(signal, {
    name: page.name,
    zoom: () => {},
    heading: page.heading,
    tiles: () => feed.data?.tiles,
    redraw: () => arrived(result()),
    preview: true,
  });
  const feed = dataFeed(signal, () => arrived(result()));
  /** The newest query, and the one that the feed follows. */
  let wanted = '',
    followed = '';
  let followedKind = '',
    timer = 0;
  /** What saving the panel would change in the dashboard. @type {Settings} */
  let settings = {};
  const dashboard = () => ({ ...page.dashboard, ...settings });
  function query() {
    const variables = [...page.query].filter(([name]) => name.startsWith('var-'));
    return settings.range ? new URLSearchParams(variables) : page.query;
  }
  const result = () => feed.data?.panels[0]?.result;
  signal.addEventListener('abort', () => clearTimeout(timer));

  return {
    /** Runs the panel's query, unless it is already running. @param {Panel} panel @param {Settings} changed */
    run({ kind, sql, dialect, devices, range, by, compare, device }, changed) {
      settings = changed;
      // A panel without a query may still need the value of a variable.
      const panels =
        sql || devices ? [{ id: 'preview', kind, sql, dialect, devices, range, by, compare }] : [];
      const next = JSON.stringify([panels, settings]);
      if (next === wanted || !(panels.length || device?.startsWith('@'))) return;
      wanted = next;
      clearTimeout(timer);
      timer = window.setTimeout(() => {
        // The result of another kind has another shape.
        if (kind !== followedKind) feed.data = null;
        [followed, followedKind] = [wanted, kind];
        const { variables, timeZone } = dashboard();
        feed.follow('dashboard-preview', () => ({
          ...dataRequest(query(), dashboard()),
          dashboard: { variables, timeZone, panels },
        }));
      }, TYPING);
    },
    /** @param {Panel} panel @param {boolean} incomplete the user has yet to choose the data */
    draw(panel, incomplete) {
      const queries =
        Boolean(panel.sql || panel.devices) || !['alarms', 'control'].includes(panel.kind);
      function content() {
        if (incomplete) return h('p', { class: 'blank' }, 'Choose the data to see a preview.');
        if (queries && feed.error) return problem(feed.error);
        const shown = queries && panel.kind === followedKind ? result() : undefined;
        return view.draw(
          withDevice(panel, page.query, feed.data),
          shown,
          timeAxis(query(), feed.data, dashboard()),
        );
      }
      const busy = queries && (feed.outdated || wanted !== followed);
      return h(
        'section',
        { class: `sheet tile ${panel.kind}-tile`, 'aria-label': 'Preview', 'aria-busy': busy },
        content(),
      );
    },
  };
}
