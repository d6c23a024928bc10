// The status of a gateway on its own overview, as `gemello edge status` prints it.

import { get } from '../base/api.js';
import { bytes, count, counted } from '../base/format.js';
import { h } from '../base/nodes.js';
import { badge, command, problem, time, waiting } from '../base/parts.js';
import { deploymentState, moduleTable, repeat, section, storeFacts } from './edge-parts.js';

/** @param {{ images: number, bytes: number, limitBytes: number, passedThrough: number }} firmware */
function firmwareFacts(firmware) {
  if (!firmware.images && !firmware.passedThrough) return null;
  const size = `${bytes(firmware.bytes)} of ${bytes(firmware.limitBytes)}`;
  const kept = `${counted(firmware.images, 'image')}, ${size}`;
  const passed = `${counted(firmware.passedThrough, 'download')} passed through for lack of room`;
  return [h('dt', {}, 'Firmware'), h('dd', {}, `${kept}; ${passed}`)];
}

/**
 * Polls the gateway's status, and returns the function that draws it.
 * @param {AbortSignal} signal @param {() => void} redraw
 */
export function gatewayPanel(signal, redraw) {
  /** @type {import('../api').EdgeStatus | null} */
  let status = null;
  /** @type {unknown} */
  let error = null;
  repeat(2000, signal, async () => {
    try {
      status = await get('edge/status', { signal });
      error = null;
    } catch (failure) {
      error = failure;
    }
    redraw();
  });

  return () => {
    if (error || !status) {
      return section('Edge gateway', error ? problem(error) : waiting('Loading the status'));
    }
    const { uplink, children, deployment, firmware } = status;
    return section(
      `Edge gateway ${status.deviceId}`,
      h(
        'dl',
        { class: 'facts' },
        h('dt', {}, 'Hub'),
        h(
          'dd',
          {},
          h('span', { class: 'm' }, status.hub),
          ' ',
          uplink.connected ? badge('good', 'Connected') : badge('fail', 'Offline'),
          uplink.since && [' since ', time(uplink.since)],
          uplink.error && h('div', { class: 'bad' }, uplink.error),
        ),
        h('dt', {}, 'Deployment'),
        h(
          'dd',
          {},
          deploymentState(deployment),
          deployment.activity && ` (${deployment.activity})`,
        ),
        h('dt', {}, 'Child devices'),
        h('dd', {}, `${count(children.connected)} of ${count(children.known)} connected`),
        storeFacts(status.backlog, Object.entries(status.dropped)),
        firmware && firmwareFacts(firmware),
      ),
      status.modules.length > 0 && moduleTable(status.modules),
      command('edge', 'check'),
    );
  };
}
