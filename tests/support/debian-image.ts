import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execute, must } from './lab.ts';

export interface DebianImage {
  /** `kubelab-test/blog:1` */
  readonly name: string;
  /** The packages to include. Their dependencies are added automatically. */
  readonly packages: readonly string[];
  /** Additional files by path. */
  readonly files: Readonly<Record<string, string>>;
  readonly command: readonly string[];
}

/**
 * Writes an image with Debian packages as a `docker save` archive, without an engine or a registry. The
 * packages are downloaded by this machine's apt and unpacked, not installed.
 */
export async function writeDebianImage(path: string, image: DebianImage): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-image-'));
  const run = async (command: string, ...args: string[]) =>
    must(command, await execute(command, args, { timeoutMs: 300_000 }));
  try {
    const [cache, root] = [join(folder, 'cache'), join(folder, 'root')];
    await mkdir(join(cache, 'partial'), { recursive: true });
    // Use an empty status file, so that apt also includes dependencies that are already installed on this
    // machine.
    const settings = [
      'Dir::State::status=/dev/null',
      `Dir::Cache::archives=${cache}`,
      'APT::Sandbox::User=root',
    ];
    const options = settings.flatMap((setting) => ['-o', setting]);
    const words = ['install', '--download-only', '--yes', '--no-install-recommends', ...options];
    await run('apt-get', ...words, ...image.packages);
    for (const name of await readdir(cache))
      if (name.endsWith('.deb')) await run('dpkg-deb', '--extract', join(cache, name), root);
    for (const [name, text] of Object.entries(image.files)) {
      await mkdir(dirname(join(root, name)), { recursive: true });
      await writeFile(join(root, name), text, { mode: 0o755 });
    }
    for (const part of ['usr/share/doc', 'usr/share/man', 'usr/share/locale'])
      await rm(join(root, part), { recursive: true, force: true });
    const layer = join(folder, 'layer.tar');
    await run('tar', '--create', '--file', layer, '--owner=0', '--group=0', '--directory', root, '.');
    const diffId = sha256(await readFile(layer));
    const config = JSON.stringify({
      architecture: process.arch === 'arm64' ? 'arm64' : 'amd64',
      os: 'linux',
      config: { Cmd: image.command, Env: ['PATH=/usr/sbin:/usr/bin:/sbin:/bin'], WorkingDir: '/' },
      rootfs: { type: 'layers', diff_ids: [`sha256:${diffId}`] },
      created: '2026-01-01T00:00:00Z',
    });
    const configName = `${sha256(config)}.json`;
    await writeFile(join(folder, configName), config);
    const manifest = [{ Config: configName, RepoTags: [image.name], Layers: ['layer.tar'] }];
    await writeFile(join(folder, 'manifest.json'), JSON.stringify(manifest));
    await run(
      'tar',
      '--create',
      '--file',
      path,
      '--directory',
      folder,
      'manifest.json',
      configName,
      'layer.tar',
    );
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function sha256(data: string | Buffer): string {
  return createHash('sha256').update(data).digest('hex');
}
