'use strict';
// A gateway of the hub under test, with a link to the hub that can be cut.
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { Worker } = require('node:worker_threads');
const { Hub, main, until } = require('../hub.js');

// The link listens on the address of the hub's node for devices, so that the hub's certificate fits.
const LINK = { host: main.devices.host, port: 7443 };

/**
 * Returns the command that starts the gateway as a suitable user. A gateway that runs as root gives its
 * modules to the user nobody, who does not exist in the namespace that run.sh makes for an ordinary user.
 * @returns {string[]}
 */
function launcher() {
  const onlyRoot = /^\s*0\s+\d+\s+1\s*$/.test(fs.readFileSync('/proc/self/uid_map', 'utf8'));
  return onlyRoot ? ['unshare', '--user', '--map-user=1000', '--map-group=1000'] : [];
}

/** The hub as the checklist's rows see it: services talk to the hub, and devices to the gateway. */
class Site extends Hub {
  dir = fs.mkdtempSync(join(tmpdir(), 'sdk-edge-'));
  programs = join(this.dir, 'programs');
  output = '';
  /** @type {import('node:child_process').ChildProcess | undefined} */
  #process;
  /** @type {Worker | undefined} */
  #link;

  /** @param {string} host of the gateway */
  constructor(host) {
    super(main.data);
    this.devices = { host };
    this.gateway = {
      id: '',
      scope: '',
      data: join(this.dir, 'data'),
      ca: join(this.dir, 'data', 'pki', 'ca.pem'),
      hosts: `HostName=${main.devices.host};GatewayHostName=${host}`,
    };
  }

  /** Creates the edge device and starts its gateway. */
  async open() {
    fs.chmodSync(this.dir, 0o755); // modules run as another user
    fs.mkdirSync(this.programs);
    const device = await main.createDevice('gateway', { capabilities: { iotEdge: true } });
    Object.assign(this.gateway, { id: device.deviceId, scope: device.deviceScope });
    const connection = device.connectionString.replace(
      main.devices.host,
      `${LINK.host}:${LINK.port}`,
    );
    fs.writeFileSync(join(this.dir, 'connection'), connection, { mode: 0o600 });
    process.once('exit', () => this.#process?.kill('SIGKILL'));
    await this.connect();
    await this.start();
    await this.online();
  }

  /** Makes the hub reachable for the gateway. */
  async connect() {
    this.#link = new Worker(join(__dirname, 'link.js'), { workerData: LINK });
    await once(this.#link, 'message');
  }

  /** Ends the gateway's connections to the hub, and refuses new ones. */
  async cut() {
    await this.#link?.terminate();
  }

  /** Starts the gateway and waits until it serves its ports. */
  async start() {
    const { host } = this.devices;
    const flags = {
      data: this.gateway.data,
      hostname: host,
      connection: join(this.dir, 'connection'),
      'hub-ca': process.env.NODE_EXTRA_CA_CERTS,
      'listeners.mqtts': `${host}:8883`,
      'listeners.https': `${host}:443`,
      'listeners.amqps': `${host}:5671`,
      'listeners.admin': `${host}:7080`,
      'tls.device_ca': join(process.env.GEMELLO_DEVICE_CA, 'ca.pem'),
      'edge.programs': this.programs,
      'edge.keep_alive': '2s', // also limits the pause before a reconnect
    };
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const [program, ...rest] = [...launcher(), process.env.GEMELLO, 'edge', 'run', ...args];
    const gateway = spawn(program, rest);
    this.#process = gateway;
    for (const stream of [gateway.stdout, gateway.stderr]) {
      stream.on('data', (text) => (this.output = (this.output + text).slice(-8000)));
    }
    this.node = await until('the gateway', () => {
      if (gateway.exitCode !== null) {
        throw Object.assign(new Error(`the gateway has ended: ${this.output}`), { final: true });
      }
      const node = new Hub(this.gateway.data);
      return node.info().pid === gateway.pid && node;
    });
  }

  /** Waits until the gateway is connected to the hub. */
  online() {
    return until('the uplink', async () => {
      const answer = await main.invoke(
        { deviceId: this.gateway.id, moduleId: '$edgeAgent' },
        'ping',
        null,
      );
      return answer.status === 200;
    });
  }

  /** @param {NodeJS.Signals} signal */
  async stop(signal) {
    const gateway = this.#process;
    if (gateway?.kill(signal)) await once(gateway, 'exit');
  }

  async close() {
    await this.stop('SIGTERM');
    await this.cut();
    fs.rmSync(this.dir, { recursive: true, force: true });
  }

  /**
   * The hub's records of a device, without the time of acceptance that the gateway adds to messages.
   * @param {string} deviceId
   * @param {string} [topic]
   */
  log(deviceId, topic) {
    return main.log(deviceId, topic).map((record) => {
      const headers = { ...record.headers };
      delete headers['iothub-creation-time-utc'];
      headers.props &&= headers.props
        .split('&')
        .filter((pair) => !decodeURIComponent(pair).startsWith('$.ctime='))
        .join('&');
      return { ...record, headers };
    });
  }
}

module.exports = { Site };
