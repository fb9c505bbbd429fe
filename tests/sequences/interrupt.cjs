// Loaded into a kubelab command with `--require`. It counts the command's file changes, connections and child
// processes, and signals the process group at one of them. Unlike a timer, this finds the same moment again
// on a faster or a busier machine.
const { subscribe } = require('node:diagnostics_channel');
const files = require('node:fs/promises');
const { syncBuiltinESMExports } = require('node:module');

const { signal, at, delayMs } = JSON.parse(process.env.KUBELAB_TEST_INTERRUPTION);
// The lab's own processes must not load this file.
delete process.env.NODE_OPTIONS;

let count = 0;
function countEffect() {
  if (++count !== at) return;

  if (delayMs === undefined) process.kill(0, signal);
  else setTimeout(() => process.kill(0, signal), delayMs).unref();
}

for (const channel of ['net.client.socket', 'child_process']) subscribe(channel, countEffect);
for (const name of ['rename', 'rm']) {
  const original = files[name];
  files[name] = (...args) => {
    countEffect();
    return original(...args);
  };
}
syncBuiltinESMExports();
