// What all devices send, as it comes or as it came.

import { follow } from '../base/live.js';
import { h } from '../base/nodes.js';
import { waiting } from '../base/parts.js';
import { seesHub } from '../base/rights.js';
import { hub } from '../frame/hub.js';
import { records } from './telemetry-view.js';

/** @param {HTMLElement} page @param {import('../base/address.js').Place} place @param {AbortSignal} signal */
export function open(page, place, signal) {
  let begun = false;
  page.append(h('div', {}, h('div', { class: 'title' }, h('h1', {}, 'Telemetry')), waiting('Loading topics')));
  hub.watch(({ status }) => {
    if (!status || begun) return;
    begun = true;
    const topic = `${status.hub}.device-log`, partitions = () => hub.value.status?.topics?.find((t) => t.topic === topic)?.partitions ?? 0;
    const all = records(page, place, signal, { topic, partitions, messages: true, title: () => [h('h1', {}, 'Telemetry'), h('span', {}, seesHub() ? 'Messages from all devices' : 'Messages from the devices of your group')] });
    if (seesHub()) follow('rate', { metrics: ['messages'], scope: 'cluster' }, (e) => { if (!e.error) all.all(Number(e.series[0]?.value ?? NaN)); }, signal);
  }, signal);
}
