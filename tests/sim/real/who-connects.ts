import { readdir, readFile, readlink } from 'node:fs/promises';

/** Uses `/proc` to find which of these processes owns the local TCP port. Returns undefined if none does. */
export async function holderOf(port: number, pids: readonly number[]): Promise<number | undefined> {
  const inode = await inodeOf(port);
  if (inode === undefined) return undefined;
  for (const pid of pids) if (await holds(pid, `socket:[${inode}]`)) return pid;
  return undefined;
}

async function inodeOf(port: number): Promise<string | undefined> {
  const wanted = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  // Search the IPv6 table too, because it lists the IPv4 connections of programs that listen on both IP
  // families.
  for (const table of ['/proc/net/tcp', '/proc/net/tcp6']) {
    const text = await readFile(table, 'utf8').catch(() => '');
    for (const line of text.split('\n').slice(1)) {
      const [, local, , , , , , , , inode] = line.trim().split(/\s+/);
      if (local?.endsWith(wanted) === true && inode !== undefined && inode !== '0') return inode;
    }
  }
  return undefined;
}

async function holds(pid: number, link: string): Promise<boolean> {
  const folder = `/proc/${pid}/fd`;
  // Ignore errors, because the process may have exited.
  const fds = await readdir(folder).catch(() => []);
  const links = await Promise.all(fds.map((fd) => readlink(`${folder}/${fd}`).catch(() => '')));
  return links.includes(link);
}
