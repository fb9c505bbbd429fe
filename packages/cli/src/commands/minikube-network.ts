/** The commands of `kubelab minikube` that lead from this machine into the cluster. */
import { once } from 'node:events';
import { UsageError } from '@kubelab/component-base';
import { type OpenLab, openForRemoval } from '@kubelab/lab';
import { balancerOf } from '@kubelab/lab/plan';
import { LOOPBACK, reachableAddress, serviceUrls } from '../minikube/addresses.ts';
import type { Handlers } from '../minikube/core/handlers.ts';
import { barTable, EXIT, ExitError } from '../minikube/core/output.ts';
import { openRunning } from '../minikube/profiles.ts';
import { setPublishing } from '../operations/publish.ts';
import { tell, warn } from '../terminal.ts';
import { open, openBrowser } from './open.ts';

export const NETWORK_HANDLERS: Handlers<'ip' | 'service' | 'service list' | 'tunnel' | 'dashboard'> = {
  async ip({ profile, flags }) {
    const lab = await openRunning(profile);
    const address = await reachableAddress(lab, flags.node);
    tell(address);
    if (address === LOOPBACK && process.stdout.isTTY)
      warn(
        `This machine cannot reach the node, so its node ports are published on localhost. ${ingressNote(lab)}`,
      );
  },

  async service({ profile, flags, words }) {
    if (words.length > 0 === (flags.all === true))
      throw new UsageError(
        'specify either the names of Services or --all',
        'run "minikube service list" to list them',
      );
    const { namespace = 'default' } = flags;
    const lab = await openRunning(profile);
    const all = await serviceUrls(lab, namespace, flags.format);
    const missing = words.find((word) => !all.some(({ name }) => name === word));
    if (missing !== undefined) throw noService(missing, namespace);

    // Like minikube on Docker Desktop, forward a port to a Service that cannot be reached otherwise.
    const services = all.filter(({ name }) => flags.all === true || words.includes(name));
    const [first] = services;
    if (words.length === 1 && first?.ports.length === 0) {
      const target = [`svc/${first.name}`, '--namespace', namespace, '--name', lab.plan.name];
      return open.run([...target, ...(flags.url === true ? ['--url'] : [])]);
    }

    const urls = services.flatMap(({ ports }) =>
      ports.map(({ url }) => (flags.https === true ? url.replace(/^http:/, 'https:') : url)),
    );
    process.stdout.write(
      flags.url === true ? urls.map((url) => `${url}\n`).join('') : serviceTable(services),
    );
    if (flags.url !== true && process.stdout.isTTY) for (const url of urls) openBrowser(url);
    return 0;
  },

  async 'service list'({ profile, flags }) {
    process.stdout.write(serviceTable(await serviceUrls(await openRunning(profile), flags.namespace)));
  },

  async tunnel({ profile }) {
    const lab = await openRunning(profile);
    const interrupted = Promise.race(['SIGINT', 'SIGTERM', 'SIGHUP'].map((signal) => once(process, signal)));
    for (const { kind, namespace, name, hostPort, problem } of await setPublishing(lab, 'all'))
      if (kind === 'load balancer port')
        tell(`${namespace}/${name}: ${problem ?? `${LOOPBACK}:${hostPort}`}`);
    tell(
      `The ports of load balancers are published on ${LOOPBACK} until you press Ctrl+C. ${ingressNote(lab)}`,
    );

    // Signal handlers alone do not keep the process alive.
    using _timer = setInterval(() => undefined, 1 << 30);
    await interrupted;
    const latest = await openForRemoval(lab.plan.name);
    if (latest !== undefined) await setPublishing(latest, lab.plan.publishServices ?? 'none');
  },

  async dashboard({ profile, flags }) {
    const { plan } = await openRunning(profile);
    return open.run(['--name', plan.name, ...(flags.url === true ? ['--no-browser'] : [])]);
  },
};

function ingressNote({ plan }: OpenLab): string {
  const { web, webTls } = balancerOf(plan).published;
  return web === undefined ? '' : `Ingresses respond on ports ${web} and ${webTls} of ${LOOPBACK}.`;
}

function noService(name: string, namespace: string): ExitError {
  const hint =
    namespace === 'ingress-nginx'
      ? 'run "minikube addons enable ingress", or use the address that "minikube ip" prints'
      : 'run "minikube service list", and select the namespace with -n';
  return new ExitError(EXIT.noService, `Service "${name}" was not found in namespace "${namespace}"`, hint);
}

function serviceTable(services: Awaited<ReturnType<typeof serviceUrls>>): string {
  const rows = services.flatMap(({ namespace, name, ports }) =>
    ports.length === 0
      ? [[namespace, name, 'No node port']]
      : ports.map(({ target, url }) => [namespace, name, target, url]),
  );
  return barTable([['NAMESPACE', 'NAME', 'TARGET PORT', 'URL'], ...rows]);
}
