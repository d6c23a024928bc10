// Imports files: `#/imports` has devices, and `#/imports/readings` has old readings. The node reads
// the files, with the readers that the command line uses.

import { href } from '../base/address.js';
import { h } from '../base/nodes.js';
import { empty } from '../base/parts.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { devicesSection } from './imports-devices.js';
import { readingsSection } from './imports-readings.js';

const sections = [
  { id: '', title: 'Devices', needs: 'read_device_sheet', start: devicesSection },
  { id: 'readings', title: 'Readings', needs: 'import_history_file', start: readingsSection },
];

/**
 * @param {HTMLElement} page
 * @param {import('../base/address.js').Place} place
 * @param {AbortSignal} signal
 */
export function open(page, { id }, signal) {
  page.classList.add('titled'); // for the tables and forms of shared.css
  const offered = sections.filter((s) => may(s.needs));
  const section = offered.find((s) => s.id === id);
  const content = section?.start(signal, () => redraw());

  /** @param {(typeof sections)[0]} s */
  const tab = (s) =>
    h('a', { href: href('imports', s.id), 'aria-current': s === section ? 'page' : null }, s.title);

  const redraw = view(page, signal, () => [
    h(
      'div',
      { class: 'title' },
      h('h1', {}, 'Import'),
      h('span', {}, 'Devices and old readings from files'),
    ),
    h('nav', { class: 'sections', 'aria-label': 'Sections' }, offered.map(tab)),
    h('div', { class: 'stack' }, content?.() ?? empty(`There is no section “${id}” for you here.`)),
  ]);
}
