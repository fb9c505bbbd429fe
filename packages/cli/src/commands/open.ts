import { spawn } from 'node:child_process';
import { harmless } from '@kubelab/component-base/errors';
import { openLab } from '@kubelab/lab';
import { dashboardUrl } from '../cluster/dashboard-url.ts';
import { defineCommand, toggle } from '../command.ts';
import { warn } from '../terminal.ts';
import { isGatewayOrIngress, openGateway } from './open-gateway.ts';
import { openService } from './open-service.ts';

export const open = defineCommand({
  usage: 'open [svc|gateway|ingress/<name>[:<port>]] [-n <namespace>]',
  summary:
    'Prints the address of the dashboard with a new access key, or the address of a Service, Gateway or Ingress, ' +
    'and opens it if there is a browser.',
  flags: {
    'no-browser': toggle('only print the address'),
    url: toggle('print one URL and nothing else, for scripts'),
    namespace: { type: 'string', default: 'default', description: 'the namespace of the object (-n)' },
    forward: toggle('forward a local port, even if this machine can reach the address directly'),
    'local-port': {
      type: 'number',
      default: 0,
      description: 'the local port to forward; 0 picks a free one',
    },
  },
  words: [0, 1],
  suggest: [],
  async run({ flags, words: [word] }) {
    const isForPeople = !flags['no-browser'] && !flags.url && process.stdout.isTTY;
    const lab = await openLab(flags.name);
    if (word !== undefined) {
      return (isGatewayOrIngress(word) ? openGateway : openService)(lab, {
        word,
        namespace: flags.namespace,
        forward: flags.forward || flags['local-port'] !== 0,
        localPort: flags['local-port'],
        isBare: flags.url,
        onAddress: (address) => {
          if (isForPeople) openBrowser(address);
        },
      });
    }
    const url = await dashboardUrl(lab);
    if (url === undefined) {
      throw new Error(
        `lab "${flags.name}" was created without a dashboard: run "kubelab up --name ${flags.name}" to add it`,
      );
    }
    const { state } = (await lab.driver.status(lab)).get('dashboard-1') ?? { state: 'down' };
    process.stdout.write(`${url}\n`);
    if (state === 'down')
      warn(`dashboard-1 is down: run "kubelab start dashboard-1 --name ${flags.name}" to start it`);
    // A key works once, so the browser gets another one than the printed address.
    else if (isForPeople) openBrowser((await dashboardUrl(lab)) ?? url);
    return 0;
  },
});

/** Opens the URL in the default browser. Does nothing without a graphical session. */
export function openBrowser(url: string): void {
  const hasDesktop =
    process.platform !== 'linux' ||
    process.env.DISPLAY !== undefined ||
    process.env.WAYLAND_DISPLAY !== undefined;
  if (!hasDesktop) return;
  const [command = '', ...args] =
    process.platform === 'darwin'
      ? ['open', url]
      : process.platform === 'win32'
        ? ['cmd', '/c', 'start', '', url]
        : ['xdg-open', url];
  const child = spawn(command, args, { detached: true, stdio: 'ignore' });
  child.once('error', harmless('the user can still open the printed URL'));
  child.unref();
}
