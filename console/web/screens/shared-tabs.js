// Telemetry, Results and Topics each show a topic in two ways: record by record, and as a chart.
// The tabs switch between the two ways without leaving the place.

import { href } from '../base/address.js';
import { h } from '../base/nodes.js';
import { seesHub } from '../base/rights.js';
import { hub } from '../frame/hub.js';
import { screenOf } from '../frame/places.js';

/** @param {import('../base/address.js').Place} place */
export function topicTabs(place) {
  const { name, id } = place,
    { status } = hub.value,
    charted = screenOf(place) === 'result';
  // A gateway forwards its messages to the hub, and the device log mixes many kinds of records.
  const noChart = name === 'telemetry' ? status?.edge : id === `${status?.hub}.device-log`;
  if (!seesHub() || (noChart && !charted)) return null;
  const tabs = {
    telemetry: { Messages: [], Chart: ['chart'] },
    results: { Chart: [id], Records: [id, 'records'] },
    topics: { Records: [id], Chart: [id, 'chart'] },
  }[name];
  return h(
    'nav',
    { class: 'sections', 'aria-label': 'Views' },
    Object.entries(tabs ?? {}).map(([title, path]) =>
      h(
        'a',
        { href: href(name, path), 'aria-current': (title === 'Chart') === charted ? 'page' : null },
        title,
      ),
    ),
  );
}
