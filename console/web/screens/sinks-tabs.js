// The tabs of the place Sinks. Only a user who may change routes gets the tab for their webhooks.

import { current, href } from '../base/address.js';
import { h } from '../base/nodes.js';
import { may } from '../base/rights.js';

/** @param {string} name @param {string} title */
const tab = (name, title) =>
  h('a', { href: href(name), 'aria-current': name === current.value.name ? 'page' : null }, title);

export const sinkTabs = () =>
  may('apply_routing') &&
  h(
    'nav',
    { class: 'sections', 'aria-label': 'Views' },
    tab('sinks', 'Sinks of topics and alarms'),
    tab('webhooks', 'Webhooks of routes'),
  );
