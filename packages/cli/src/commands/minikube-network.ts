/** The commands of `kubelab minikube` that lead from this machine into the cluster. */
import { once } from 'node:events';
import { UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { balancerOf } from '@kubelab/lab/plan';
import { isNetworkHidden } from '../cluster/direct-access.ts';
import { hasRunningPod, LOOPBACK, reachableAddress, serviceUrls } from '../minikube/addresses.ts';
import type { Handlers } from '../minikube/core/handlers.ts';
import { barTable, EXIT, ExitError, isJson } from '../minikube/core/output.ts';
import { openRunning } from '../minikube/profiles.ts';
import { closeTunnel, openTunnel } from '../minikube/tunnel.ts';
import { tell, warn } from '../terminal.ts';
import { open, openBrowser } from './open.ts';

type ServiceUrls = Awaited<ReturnType<typeof serviceUrls>>[number];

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
      // On Linux, minikube exits here, so a script that captures the output does not expect to wait.
      if (flags.url === true && !process.stdout.isTTY && !(await isNetworkHidden(lab)))
        return warn(`warning: the Service "${first.name}" has no node port: use "kubectl port-forward"`);
      await requirePod(lab, first, flags.wait);
      const target = [`svc/${first.name}`, '--namespace', namespace, '--name', lab.plan.name];
      return open.run([...target, ...(flags.url === true ? ['--url'] : [])]);
    }

    const urls = services.flatMap(({ ports }) =>
      ports.map(({ url }) => (flags.https === true ? url.replace(/^http:/, 'https:') : url)),
    );
    process.stdout.write(
      flags.url === true ? urls.map((url) => `${url}\n`).join('') : serviceTable(services),
    );
    for (const service of services) if (service.ports.length > 0) await requirePod(lab, service, flags.wait);
    if (flags.url !== true && process.stdout.isTTY) for (const url of urls) openBrowser(url);
    return 0;
  },

  async 'service list'({ profile, flags }) {
    const asJson = isJson(flags.output);
    const services = await serviceUrls(
      await openRunning(profile),
      flags.namespace || undefined,
      flags.format,
    );
    const entries = services.map(({ namespace, name, ports }) => ({
      Namespace: namespace,
      Name: name,
      URLs: ports.map(({ url }) => url),
      PortNames: ports.length === 0 ? ['No node port'] : ports.map(({ target }) => target),
    }));
    process.stdout.write(asJson ? `${JSON.stringify(entries)}\n` : serviceTable(services));
  },

  async tunnel({ profile }) {
    const lab = await openRunning(profile);
    const interrupted = Promise.race(['SIGINT', 'SIGTERM', 'SIGHUP'].map((signal) => once(process, signal)));
    for (const { kind, namespace, name, hostPort, problem } of await openTunnel(lab))
      if (kind === 'load balancer port')
        tell(`${namespace}/${name}: ${problem ?? `${LOOPBACK}:${hostPort}`}`);
    tell(
      `The ports of load balancers are published on ${LOOPBACK} until you press Ctrl+C. ${ingressNote(lab)}`,
    );

    // Signal handlers alone do not keep the process alive.
    using _timer = setInterval(() => undefined, 1 << 30);
    await interrupted;
    await closeTunnel(lab);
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

async function requirePod(
  lab: OpenLab,
  { namespace, name, selector }: ServiceUrls,
  seconds = 2,
): Promise<void> {
  if (selector && !(await hasRunningPod(lab, namespace, selector, seconds * 1000)))
    throw new ExitError(
      EXIT.noService,
      `no running pod for service ${name} found`,
      `run "kubectl get pods -n ${namespace} -l ${selector}", or wait longer with --wait SECONDS`,
    );
}

function noService(name: string, namespace: string): ExitError {
  const hint =
    namespace === 'ingress-nginx'
      ? 'run "minikube addons enable ingress", or use the address that "minikube ip" prints'
      : 'run "minikube service list", and select the namespace with -n';
  return new ExitError(EXIT.noService, `Service "${name}" was not found in namespace "${namespace}"`, hint);
}

function serviceTable(services: readonly ServiceUrls[]): string {
  const rows = services.flatMap(({ namespace, name, ports }) =>
    ports.length === 0
      ? [[namespace, name, 'No node port']]
      : ports.map(({ target, url }) => [namespace, name, target, url]),
  );
  return barTable([['NAMESPACE', 'NAME', 'TARGET PORT', 'URL'], ...rows]);
}
