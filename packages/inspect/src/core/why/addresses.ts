/** Finds the Service addresses in a container's configuration, and checks that they exist. */
import type { ConfigMap, Pod, Service } from '@kubelab/api';
import { labelSetMatcher } from '@kubelab/api/labels';
import { isPodReady } from '@kubelab/api/pods';
import { nearest } from '@kubelab/component-base/flags';
import { because, type Explanation, nameOf, some, type Subject } from './facts.ts';
import { CONFIG_MAPS, SERVICES } from './kinds.ts';
import { errorsIn, quote } from './logs.ts';
import { isSystemPod } from './own-objects.ts';
import { quotaFor, withQuota } from './quota.ts';
import { type Lookup, subjectOf } from './rules.ts';

type Container = Pod['spec']['containers'][number];

interface Address {
  /**
   * Where the address is set, such as `variable DB_URL`. The value is never shown, because it can hold a
   * password.
   */
  readonly source: string;
  readonly host: string;
  readonly port: number | undefined;
  /** True if the port is only the scheme's default. */
  readonly isPortImplied?: boolean;
  /** Set if the scheme says so. Other addresses may be for TCP or UDP. */
  readonly protocol?: 'TCP' | 'UDP';
  /** True if it comes with a whole ConfigMap, which may also hold the settings of other programs. */
  readonly isImported?: boolean;
}

const URLS =
  /\b(https?|wss?|grpc|tcp|[a-z]{2,20}(?=:\/\/[^\s/]+:\d)):\/\/(?:[^\s/@]+@)?([a-z][a-z\d.-]*)(?::(\d+))?(?=$|[\s/?,;"')])/g;
/** Outside of a URL, only a word with `.svc` is certain to be the name of a Service. */
const SERVICE_NAMES =
  /(?<=^|[\s="'])([a-z][a-z\d-]*\.[a-z\d-]+\.svc(?:\.[a-z\d-]+)*)(?::(\d+))?(?=$|[\s/,;"')])/g;
const ADDRESS_VARIABLE = /(^|_)(HOST|ADDR|ADDRESS|ENDPOINT|URL|URI)$/i;
const DEFAULT_PORTS: Readonly<Record<string, number>> = { http: 80, https: 443 };

async function addressesOf(
  { env = [], envFrom = [], command = [], args = [] }: Container,
  look: Lookup,
): Promise<Address[]> {
  const dataOf = async (name = '') => (name && (await look.get<ConfigMap>(CONFIG_MAPS, name))?.data) || {};
  const variables = new Map<string, string | undefined>();
  for (const { configMapRef, prefix = '' } of envFrom)
    for (const [key, value] of Object.entries(await dataOf(configMapRef?.name)))
      variables.set(prefix + key, value);
  for (const { name, value, valueFrom: { configMapKeyRef: reference } = {} } of env)
    variables.set(name, reference === undefined ? value : (await dataOf(reference.name))[reference.key]);
  const urlsIn = (source: string, text: string, separate?: string): Address[] =>
    [...text.matchAll(URLS)].map(([, scheme = '', host = '', port]) => ({
      source,
      host,
      port: Number(port ?? separate) || DEFAULT_PORTS[scheme],
      isPortImplied: (port ?? separate) === undefined,
      ...(/^(https?|wss?|grpc|tcp|udp)$/.test(scheme) && { protocol: scheme === 'udp' ? 'UDP' : 'TCP' }),
    }));
  const inVariable = (name: string, value = ''): Address[] => {
    const [, host, port] = /^([a-z][a-z\d.-]*)(?::(\d{2,5}))?$/.exec(value) ?? [];
    const isAddress = ADDRESS_VARIABLE.test(name) || (port !== undefined && !/IMAGE/i.test(name));
    const separate = name.endsWith('_HOST') ? variables.get(name.replace(/HOST$/, 'PORT')) : undefined;
    if (host === undefined || !isAddress) return urlsIn(`variable ${name}`, value, separate);
    return [{ source: `variable ${name}`, host, port: Number(port ?? separate) || undefined }];
  };
  const named = [...variables].flatMap(([name, value]) =>
    inVariable(name, value).map((found) => ({
      ...found,
      isImported: !env.some((each) => each.name === name),
    })),
  );
  const [source, line] = ['its command', [...command, ...args].join(' ')];
  const bare = [...line.matchAll(SERVICE_NAMES)].map(([, host = '', port]) => ({
    source,
    host,
    port: Number(port) || undefined,
  }));
  return [...named, ...urlsIn(source, line), ...bare];
}

/** A configured connection. */
export interface Call {
  /** Undefined if the address is not that of a Service or of one of its pods. */
  readonly service: Subject | undefined;
  readonly url: string;
  readonly source: string;
  /**
   * True if the program may never connect there, as with its own public address, or if the port is not known.
   */
  readonly isGuess: boolean;
  /** True if the address only comes with a whole ConfigMap, and the pod works. */
  readonly mayBeUnused: boolean;
}

export interface Addresses {
  readonly calls: Call[];
  /** The addresses that cannot work. Each answer is a clause about the container. */
  readonly wrong: Explanation[];
  /** The existing Services that errors in the log mention. */
  readonly failing: Subject[];
}

export async function checkAddresses(
  pod: Pod,
  container: Container,
  log: readonly string[],
  look: Lookup,
): Promise<Addresses> {
  const { hostname, hostAliases = [] } = pod.spec;
  const local = ['localhost', nameOf(pod), hostname, ...hostAliases.flatMap(({ hostnames }) => hostnames)];
  const errors = errorsIn(log);
  const mention = (word = '') => errors.findLast((line) => line.match(/\w[\w.-]*\w/g)?.includes(word));
  const found: Addresses = { calls: [], wrong: [], failing: [] };
  if (isSystemPod(pod)) return found;

  const neighbours = await look.list<Service>(SERVICES);
  const isOwn = ({ metadata, spec }: Service) =>
    metadata.namespace === pod.metadata.namespace &&
    spec.selector !== undefined &&
    labelSetMatcher(spec.selector).matches(pod.metadata.labels);
  const call = ({ source, host, port, protocol, isImported }: Address, service?: Service) => {
    const { ports = [] } = service?.spec ?? {};
    const fitting = ports.filter((each) => port === undefined || each.port === port);
    const called = fitting.find((each) => each.protocol === 'TCP') ?? fitting[0];
    const [scheme, number] = [protocol ?? called?.protocol ?? 'TCP', port ?? called?.port];
    if (number === undefined || number > 65_535 || scheme === 'SCTP') return;
    const mayBeUnused = isImported === true && isPodReady(pod) && errors.length === 0;
    found.calls.push({
      service: service && subjectOf(SERVICES, service),
      url: `${scheme.toLowerCase()}://${host}:${number}`,
      source,
      mayBeUnused,
      isGuess:
        service === undefined || isOwn(service) || (port === undefined && ports.length > 1) || mayBeUnused,
    });
  };
  for (const address of await addressesOf(container, look)) {
    const { source, host, port } = address;
    if (host === 'true' || host === 'false') continue;
    const [, name, namespace = pod.metadata.namespace, suffix] =
      /^([^.]+)(?:\.([^.]+)(\.svc(?:\..+)?)?)?$/.exec(host) ?? [];
    const services = name === undefined ? [] : await look.in(namespace).list<Service>(SERVICES);
    // `a.b` is a name on the internet, or that of pod `a` of Service `b`, unless `b` is a namespace with
    // Services.
    if (
      name === undefined ||
      local.includes(host) ||
      (name !== host && suffix === undefined && services.length === 0)
    ) {
      const [, parent, within = pod.metadata.namespace] =
        /^[^.]+\.([^.]+)(?:\.([^.]+)(?:\.svc\b.*)?)?$/.exec(host) ?? [];
      call(
        address,
        within === pod.metadata.namespace ? neighbours.find((each) => nameOf(each) === parent) : undefined,
      );
      continue;
    }
    const service = services.find((each) => nameOf(each) === name);
    const line = mention(host) ?? mention(service?.spec?.clusterIP);
    const uses = `has the address ${host}${port === undefined ? '' : `:${port}`} in ${source}`;
    const evidence = quote(line === undefined ? [] : [line]);
    const { clusterIP = 'None', ports = [] } = service?.spec ?? {};
    if (service === undefined) {
      const missing = await whyMissing(namespace, name, services, look.in(namespace));
      const answer = `${uses}, but namespace ${namespace} has no Service ${name}`;
      // Charts often set the addresses of optional services that the program never uses.
      const weight = line === undefined ? missing.weight : undefined;
      const wrong = { ...missing, answer, evidence: [...evidence, ...missing.evidence], weight };
      // Several workloads may import the same key, so the note is about the Service.
      const isUnused = weight === 'warning' && address.isImported === true && isPodReady(pod);
      found.wrong.push(
        isUnused ? { ...wrong, weight: 'note', culprit: { ...SERVICES, namespace, name } } : wrong,
      );
    } else if (
      clusterIP !== 'None' &&
      clusterIP !== '' &&
      port !== undefined &&
      !ports.some((each) => each.port === port)
    ) {
      const answer = `${uses}, but Service ${name} only has port ${some(ports.map((each) => `${each.port}`))}`;
      const next = "Use the Service's `port` in the address, or add that port to the Service.";
      // Some programs take a URL without a port, and then choose among the ports of their server themselves.
      const mayChoose =
        address.isPortImplied === true && ports.length > 1 && line === undefined && isPodReady(pod);
      found.wrong.push({
        ...because('address', answer, evidence, next),
        weight: mayChoose ? 'note' : undefined,
      });
    } else if (!isOwn(service)) {
      call(address, service);
      if (line !== undefined) found.failing.push(subjectOf(SERVICES, service));
    }
  }
  // The address may also be in a Secret, a file or the program itself.
  for (const service of neighbours.filter(
    (each) => !isOwn(each) && errors.some((line) => namesAddress(line, each)),
  ))
    found.failing.push(subjectOf(SERVICES, service));
  return found;
}

/** A Service's name alone may be an ordinary word, so it only counts as a part of an address. */
function namesAddress(line: string, { metadata: { name, namespace }, spec }: Service): boolean {
  const address = new RegExp(
    `(//${name}(?![\\w.-])|(?<![\\w./-])${name}(:\\d{2,5}\\b|\\.${namespace}(?![\\w-])))`,
  );
  return (
    address.test(line) ||
    (spec.clusterIP !== 'None' && line.match(/\w[\w.-]*\w/g)?.includes(spec.clusterIP ?? '') === true)
  );
}

async function whyMissing(
  namespace: string | undefined,
  name: string,
  services: readonly Service[],
  look: Lookup,
): Promise<Explanation> {
  const names = services.map(nameOf);
  const all = await look.optional(look.cluster.list(SERVICES, { fieldSelector: `metadata.name=${name}` }));
  const elsewhere = all?.length === 1 ? `${name}.${all[0]?.metadata.namespace}` : undefined;
  const similar = (name.length > 3 ? nearest(name, names) : undefined) ?? elsewhere;
  const next = `Correct the address${similar === undefined ? '' : ` (did you mean ${similar}?)`}, or create the Service.`;
  const missing = because('address', '', [`Services: ${some(names) || 'none'}`], next);
  const quota = await quotaFor(SERVICES, look);
  const culprit = quota && { ...SERVICES, namespace, name };
  return { ...withQuota(missing, quota), culprit, weight: similar === undefined ? 'warning' : undefined };
}
