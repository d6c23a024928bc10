'use strict';
// Installs the modules of the three SDKs as programs of a gateway, and deploys them.
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const { basename, dirname, join } = require('node:path');

/**
 * Reports whether every user can reach a path. A gateway that runs as root runs modules as nobody.
 * @param {string} path
 * @returns {boolean}
 */
function reachable(path) {
  const parent = dirname(path);
  return parent === path || ((fs.statSync(parent).mode & 0o001) !== 0 && reachable(parent));
}

/**
 * Returns a path at which modules can read a file or directory, which may be that of a copy.
 * @param {import('./site.js').Site} site
 * @param {string} path
 */
function share(site, path) {
  if (reachable(fs.realpathSync(path))) return path;
  const copy = join(site.dir, basename(path));
  // The hidden directories of node_modules hold the SDKs of other languages.
  const filter = (source) => dirname(source) !== path || !basename(source).startsWith('.');
  fs.cpSync(path, copy, { recursive: true, dereference: true, filter });
  return copy;
}

/**
 * Returns the command line of each module, by the module's name.
 * @param {import('./site.js').Site} site
 */
function commands(site) {
  const { GEMELLO_PYTHON_SDK: python, GEMELLO_JAVA_SDK: java } = process.env;
  const scripts = share(site, __dirname);
  const installed = share(site, join(__dirname, '../node_modules'));
  const node = share(site, process.execPath);
  const all = {};
  for (const transport of ['Mqtt', 'MqttWs', 'Amqp', 'AmqpWs']) {
    all[`node${transport}`] =
      `NODE_PATH=${installed} exec ${node} ${scripts}/module.js ${transport}`;
  }
  if (python) {
    const packages = execFileSync(python, [
      '-c',
      'import sysconfig; print(sysconfig.get_path("purelib"))',
    ]);
    const interpreter = reachable(fs.realpathSync(python))
      ? fs.realpathSync(python)
      : '/usr/bin/python3';
    all.python = `PYTHONPATH=${share(site, packages.toString().trim())} exec ${interpreter} ${scripts}/module.py`;
  }
  if (java) {
    const program = fs.realpathSync(
      execFileSync('sh', ['-c', 'command -v java']).toString().trim(),
    );
    const built = share(site, join(__dirname, '../node_modules/.java'));
    const classPath = `${built}/classes:${built}/dependency/*`;
    // Each protocol takes a JVM.
    const protocols =
      process.env.EDGE_CELLS === 'all' ? ['MQTT', 'MQTT_WS', 'AMQPS', 'AMQPS_WS'] : ['MQTT'];
    for (const protocol of protocols) {
      all[`java${protocol}`] =
        `exec ${program} -XX:TieredStopAtLevel=1 -cp '${classPath}' EdgeModule ${protocol}`;
    }
  }
  return all;
}

/**
 * Deploys the modules, and returns their names. Messages for the audience "modules" go to the input
 * "in" of each module, and all messages go to the hub.
 * @param {import('./site.js').Site} site
 */
async function deploy(site) {
  const modules = {};
  const routes = { all: 'FROM /messages/* INTO $upstream' };
  const modulesContent = {
    $edgeAgent: {
      'properties.desired': { schemaVersion: '1.1', runtime: { type: 'docker' }, modules },
    },
    $edgeHub: { 'properties.desired': { schemaVersion: '1.1', routes } },
  };
  for (const [name, command] of Object.entries(commands(site))) {
    fs.writeFileSync(join(site.programs, name), `#!/bin/sh\n${command}\n`, { mode: 0o755 });
    modules[name] = { type: 'process', settings: { program: name } };
    routes[name] =
      `FROM /messages/* WHERE audience = 'modules' INTO BrokeredEndpoint("/modules/${name}/inputs/in")`;
    modulesContent[name] = { 'properties.desired': { greeting: `from ${name}` } };
  }
  const file = join(site.dir, 'deployment.json');
  fs.writeFileSync(file, JSON.stringify({ modulesContent }));
  await site.gemello('edge', 'deploy', site.gateway.id, '-f', file);
  return Object.keys(modules);
}

module.exports = { deploy };
