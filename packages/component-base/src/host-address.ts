/** Finds the machine that runs the lab, from one of the lab's nodes or containers. */
import { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { endianness } from 'node:os';
import { harmless, ifMissing } from './errors.ts';
import { formatIp, type IpFamily } from './ip.ts';

/** Docker Desktop and colima resolve this name themselves. */
export const DOCKER_NAME = 'host.docker.internal';
export const HOST_NAMES: readonly string[] = [DOCKER_NAME, 'host.minikube.internal', 'host.k3d.internal'];
/** Docker answers at once if it knows the name. Otherwise it forwards the query, which times out offline. */
export const DOCKER_ANSWER_MS = 1500;

export function isHostName(name: string): boolean {
  return HOST_NAMES.includes(name.toLowerCase());
}

/** Reports whether the process runs from kubelab's image, whose entry point sets the variable. */
export const isInImage = () => process.env['KUBELAB_IN_IMAGE'] === '1';

/** Returns the address that /etc/hosts has for one of the host's names. Loopback would be the node itself. */
export async function listedHostAddress(): Promise<string | undefined> {
  const lines = ((await readFile('/etc/hosts', 'utf8').catch(ifMissing)) ?? '').split('\n');
  return lines
    .map((line) => line.replace(/#.*/, '').trim().split(/\s+/))
    .find(([address = '', ...names]) => names.some(isHostName) && !/^(127\.|::1$)/.test(address))?.[0];
}

/** Returns the default gateway, which is the host unless the container engine runs in a virtual machine. */
export async function hostAddress(): Promise<string | undefined> {
  if (!isInImage()) return defaultGateway('IPv4');

  const askDocker = async () => {
    const resolver = new Resolver({ timeout: DOCKER_ANSWER_MS, tries: 1 });
    const found = await resolver.resolve4(DOCKER_NAME).catch(harmless('Docker Engine lacks this name'));
    return found?.find((address) => !address.startsWith('127.'));
  };
  return (await listedHostAddress()) ?? (await askDocker()) ?? defaultGateway('IPv4');
}

export async function defaultGateway(family: IpFamily): Promise<string | undefined> {
  const path = family === 'IPv4' ? '/proc/net/route' : '/proc/net/ipv6_route';
  return gatewayIn((await readFile(path, 'utf8').catch(ifMissing)) ?? '', family);
}

/** Returns the gateway of the first default route in the kernel's routing table. */
export function gatewayIn(table: string, family: IpFamily): string | undefined {
  const defaultRoute =
    family === 'IPv4'
      ? /^\S+\t0{8}\t(?!0{8})(\w{8})(?:\t\S+){4}\t0{8}/m
      : /^0{32} 00 0{32} 00 (?!0{32})(\w{32})/m;
  const hex = defaultRoute.exec(table)?.[1];
  if (hex === undefined) return undefined;

  const bytes = Buffer.from(hex, 'hex');
  if (family === 'IPv4' && endianness() === 'LE') bytes.reverse();
  return formatIp({ family, value: BigInt(`0x${bytes.toString('hex')}`) });
}
