/**
 * firewalld rejects packets whatever other rules say, and cannot get a new zone or policy without a reload,
 * which would discard its runtime settings. So the lab's interface joins the trusted zone, and the lab's own
 * rules close the host's ports again, apart from those that the default zone opens.
 */
import { readFile } from 'node:fs/promises';
import { ifMissing } from '@kubelab/component-base/errors';
import { run, tryRun } from '../../run.ts';
import type { OpenPort } from './firewall-rules.ts';

const SERVICE_FOLDERS = ['/etc/firewalld/services', '/usr/lib/firewalld/services'];

/** Returns the ports that firewalld's default zone opens, or undefined if firewalld is not running. */
export async function firewalldPorts(serviceFolders = SERVICE_FOLDERS): Promise<OpenPort[] | undefined> {
  // If firewalld cannot list the zone, it is missing or stopped, or would not accept a change either.
  const zone = await tryRun(['firewall-cmd', '--list-all']);
  if (zone === undefined) return undefined;
  // A rich rule can close a port that is listed as open.
  if (/^\s*rule .*\b(drop|reject)\b/m.test(zone)) return [];

  const field = (name: string) => new RegExp(`^ *${name}:(.*)`, 'm').exec(zone)?.[1]?.match(/\S+/g) ?? [];
  const listed = field('target')[0] === 'ACCEPT' ? ['1-65535/tcp', '1-65535/udp'] : field('ports');
  const ofServices = await Promise.all(field('services').map((name) => servicePorts(name, serviceFolders)));
  return [...listed, ...ofServices.flat()].flatMap((text) => {
    const [, port, protocol] = /^(\d+(?:-\d+)?)\/(tcp|udp)$/.exec(text) ?? [];
    return port === undefined || protocol === undefined ? [] : { port, protocol };
  });
}

/** Reads a service's ports, such as `22/tcp`, from its file, because each call of `firewall-cmd` is slow. */
async function servicePorts(name: string, folders: readonly string[]): Promise<string[]> {
  for (const folder of folders) {
    const xml = (await readFile(`${folder}/${name}.xml`, 'utf8').catch(ifMissing))?.replace(
      /<!--.*?-->/gs,
      '',
    );
    if (xml === undefined) continue;
    // Such a service is open only at one address, usually for multicast.
    if (xml.includes('<destination')) return [];
    return (xml.match(/<port\s[^>]*>/g) ?? []).map((tag) =>
      [/\sport=["'](.*?)["']/, /\sprotocol=["'](.*?)["']/].map((value) => value.exec(tag)?.[1]).join('/'),
    );
  }
  return [];
}

export async function joinTrustedZone(device: string): Promise<void> {
  await run(['firewall-cmd', '--zone=trusted', `--add-interface=${device}`]);
}

export async function leaveTrustedZone(device: string): Promise<void> {
  // This fails if firewalld is not running or the interface is not in the zone, and then there is nothing to
  // undo.
  await tryRun(['firewall-cmd', '--zone=trusted', `--remove-interface=${device}`]);
}
