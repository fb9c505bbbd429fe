/** Builds the toolbox image on demand, so that it uses no space in the lab's folder or its backups. */
import { createHash, hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { constants, createZstdCompress, createZstdDecompress } from 'node:zlib';
import { collectGarbage } from '@kubelab/component-base/collect-garbage';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { imageConfig } from '@kubelab/lab/images';
import { CHUNK_BYTES, mtime, packed, toolboxLayer } from './toolbox-layer.ts';

/**
 * The registry in this name is `localhost`. If the lab's image server is down, a node therefore cannot pull
 * an untrusted image of the same name from elsewhere.
 */
export const TOOLBOX_IMAGE = 'localhost/kubelab-toolbox:1';

const OCI = 'application/vnd.oci.image';
/** Nodes usually ask within moments of each other, and then share one build. */
const KEEP_MS = 5000;
/** This level is as fast as level 1 for Node.js, and reduces it to a third. */
const ZSTD_LEVEL = 2;

interface Descriptor {
  readonly digest: string;
  readonly size: number;
}

interface Build {
  readonly config: string;
  readonly plain: Descriptor;
  readonly zstd: Descriptor;
  /** The compressed layer. */
  readonly chunks: readonly Buffer[];
}

/** A process serves one toolbox, so all of its requests share the build. */
let recentBuild: Promise<Build> | undefined;

/**
 * Returns the image as an archive that is both an OCI layout and the output of `docker save`. A compressed
 * layer is much faster to import, but Docker accepts zstd only since version 23.
 */
export async function openToolbox(compression: 'zstd' | 'plain' = 'plain'): Promise<Readable> {
  recentBuild ??= build().finally(() => setTimeout(forgetBuild, KEEP_MS).unref());
  const { config, chunks, [compression]: layer } = await recentBuild;

  const manifest = JSON.stringify({
    schemaVersion: 2,
    mediaType: `${OCI}.manifest.v1+json`,
    config: { mediaType: `${OCI}.config.v1+json`, ...describe(config) },
    layers: [{ mediaType: `${OCI}.layer.v1.tar${compression === 'zstd' ? '+zstd' : ''}`, ...layer }],
  });
  const annotations = { 'io.containerd.image.name': TOOLBOX_IMAGE };
  const texts = {
    [pathOf(describe(config))]: config,
    [pathOf(describe(manifest))]: manifest,
    'oci-layout': JSON.stringify({ imageLayoutVersion: '1.0.0' }),
    'index.json': JSON.stringify({
      schemaVersion: 2,
      manifests: [{ mediaType: `${OCI}.manifest.v1+json`, ...describe(manifest), annotations }],
    }),
    'manifest.json': JSON.stringify([
      { Config: pathOf(describe(config)), RepoTags: [TOOLBOX_IMAGE], Layers: [pathOf(layer)] },
    ]),
  };

  return packed(async (archive) => {
    const entry = archive.entry({ name: pathOf(layer), size: layer.size, mtime });
    if (compression === 'zstd') await pipeline(Readable.from(chunks), entry);
    else await pipeline(Readable.from(chunks), createZstdDecompress({ chunkSize: CHUNK_BYTES }), entry);
    for (const [name, text] of Object.entries(texts)) archive.entry({ name, mtime }, text);
  });
}

async function build(): Promise<Build> {
  const { layer, env } = await toolboxLayer();
  const [plain, zstd] = [measuring(), measuring()];
  const params = { [constants.ZSTD_c_compressionLevel]: ZSTD_LEVEL };
  const compress = createZstdCompress({ chunkSize: CHUNK_BYTES, params });
  const chunks = await pipeline(layer, freeChunks, plain.step, compress, zstd.step, (all) =>
    Array.fromAsync(all),
  );

  const uncompressed = plain.finish();
  const { text } = imageConfig(uncompressed.digest.replace('sha256:', ''), { Env: env, Cmd: ['sh'] });
  return { config: text, plain: uncompressed, zstd: zstd.finish(), chunks };
}

/** An idle process might otherwise keep the layer's 45 MB for a long time. */
function forgetBuild(): void {
  recentBuild = undefined;
  collectGarbage({ type: 'major' });
}

/** Returns a step for `pipeline`, and a function that describes the bytes that have passed through it. */
function measuring() {
  const sum = createHash('sha256');
  let size = 0;
  return {
    async *step(this: void, chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        sum.update(chunk);
        size += chunk.length;
        yield chunk;
      }
    },
    finish: (): Descriptor => ({ digest: `sha256:${sum.digest('hex')}`, size }),
  };
}

function describe(text: string): Descriptor {
  return { digest: `sha256:${hash('sha256', text)}`, size: Buffer.byteLength(text) };
}

function pathOf({ digest }: Descriptor): string {
  return `blobs/${digest.replace(':', '/')}`;
}
