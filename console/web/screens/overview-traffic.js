// The Traffic section of the overview. hub/topicread/traffic.go explains where the numbers come from.

import { href } from '../base/address.js';
import { get, path } from '../base/api.js';
import { chart } from '../base/chart.js';
import { count, counted, ms, when } from '../base/format.js';
import { h } from '../base/nodes.js';
import { problem, waiting } from '../base/parts.js';
import { hub } from '../frame/hub.js';
import { repeat } from './shared-repeat.js';

/** @typedef {import('../api').Traffic} Traffic */
/** @typedef {import('../api').Status} Status */

/** The time between two counts, in ms. Narrower bars are counted more often. */
const EVERY = 60_000;

/** @param {Status} [status] */
const deviceLog = (status) => status?.topics?.find((t) => t.topic === `${status.hub}.device-log`);

/** @param {AbortSignal} signal @returns {Promise<Traffic | undefined>} */
async function load(signal) {
  const log = deviceLog(hub.value.status);
  if (!log) return undefined;
  // Each bar costs the node a lookup in every partition, so many partitions get fewer bars.
  const hours = log.partitions <= 16 ? 1 : log.partitions <= 32 ? 2 : 4;
  const query = { steps: 24 / hours, maxStep: `${hours}h` };
  return get(path`topics/${log.topic}/records`, { query, signal });
}

/** Reports whether the log has records from before the first bar. @param {Traffic} traffic */
const coversDay = ({ oldest, from }) => oldest !== undefined && ms(oldest) < ms(from);

/** @param {number} step in ms */
function widthOf(step) {
  if (step >= 3600_000) return counted(step / 3600_000, 'hour');
  return step >= 60_000 ? counted(step / 60_000, 'minute') : counted(step / 1000, 'second');
}

/** Explains why the chart covers less than a day, if it does. @param {Traffic} traffic */
function coverage(traffic) {
  if (traffic.completeFrom)
    return `The log has deleted old records, so the counts before ${when(ms(traffic.completeFrom))} may be too low.`;
  return !coversDay(traffic) && 'The hub has no earlier records.';
}

/** Returns the function that draws the section. @param {AbortSignal} signal @param {() => void} changed */
export function traffic(signal, changed) {
  const plot = chart({ label: 'Traffic over time', bars: true, height: 132, decimals: 0, signal });
  /** @type {import('./shared-repeat.js').Reading<Traffic | undefined>} */
  let reading = {};
  const again = repeat(
    signal,
    () => load(signal),
    (next) => {
      reading = next;
      if (next.value) {
        const { counts, stepMs: step } = next.value,
          from = ms(next.value.from);
        /** @type {[start: number, records: number][]} */
        const bars = counts.map((records, i) => [from + i * step, records]);
        plot.show({
          from,
          to: from + bars.length * step,
          step,
          series: [{ name: 'Messages and events', tone: 'water', points: bars }],
        });
      }
      changed();
    },
    () => Math.min(reading.value?.stepMs ?? EVERY, EVERY),
  );
  let available = Boolean(deviceLog(hub.value.status));
  hub.watch(({ status }) => {
    if (deviceLog(status) && !available) again();
    available = Boolean(deviceLog(status));
  }, signal);

  function body() {
    const { value, error } = reading;
    if (!available)
      return h('p', { class: 'empty' }, 'The traffic is unknown until the log responds.');
    if (error) return problem(error, again);
    if (!value) return waiting('Counting the traffic');
    if (!value.oldest)
      return h(
        'p',
        { class: 'empty' },
        'The hub has no messages. The traffic of the last 24 hours appears here when a device connects.',
      );
    const total = value.counts.reduce((n, records) => n + records, 0),
      since = when(Math.max(ms(value.oldest), ms(value.from)));
    return h(
      'div',
      { class: 'body' },
      h(
        'p',
        { class: 'total' },
        count(total),
        h(
          'small',
          {},
          ` ${total === 1 ? 'message or event' : 'messages and events'} from ${since} to ${when(ms(value.until))}`,
        ),
      ),
      plot.node,
      h(
        'small',
        {},
        `Each bar covers ${widthOf(value.stepMs)}. Events are connections, twin updates and other changes. `,
        coverage(value),
      ),
    );
  }

  return () => {
    const { value } = reading,
      wholeDay = value && coversDay(value);
    return h(
      'section',
      { class: 'sheet traffic', 'aria-label': 'Traffic' },
      h(
        'h2',
        {},
        wholeDay ? 'Traffic in the last 24 hours' : 'Traffic',
        h('a', { href: href('telemetry') }, 'View messages'),
      ),
      body(),
    );
  };
}
