/** Converts containerd's images to the Docker Engine API format. */
import type { Image } from '../../runtime/cri/messages.ts';
import { anyOf, type Filters, hasLabels } from './filters.ts';
import { shortName } from './names.ts';

/** An image's configuration, as defined by the OCI image specification. */
export interface ImageConfig {
  readonly created?: string;
  readonly author?: string;
  readonly architecture?: string;
  readonly os?: string;
  readonly config?: { readonly Labels?: Readonly<Record<string, string>> } & Readonly<
    Record<string, unknown>
  >;
  readonly rootfs?: { readonly type?: string; readonly diff_ids?: readonly string[] };
  readonly history?: readonly {
    readonly created?: string;
    readonly created_by?: string;
    readonly comment?: string;
  }[];
}

export interface NodeImage {
  readonly id: string;
  /** The fully qualified names, such as `docker.io/library/busybox:latest`. */
  readonly names: readonly string[];
  readonly digests: readonly string[];
  readonly sizeBytes: number;
  readonly createdAtMs: number;
  readonly config: ImageConfig;
}

export function nodeImage(image: Image, config: ImageConfig): NodeImage {
  return {
    id: image.id,
    names: image.repoTags,
    digests: image.repoDigests,
    sizeBytes: Number(image.size),
    createdAtMs: timeOf(config.created),
    config,
  };
}

function timeOf(text: string | undefined): number {
  const ms = Date.parse(text ?? '');
  return Number.isNaN(ms) ? 0 : ms;
}

export const IMAGE_FILTERS = ['reference', 'dangling', 'label', 'before', 'since'];

export function isWantedImage(image: NodeImage, filters: Filters, all: readonly NodeImage[]): boolean {
  const timeOfImage = (name: string) =>
    all.find(({ id, names }) => id.includes(name) || names.some((one) => shortName(one) === name))
      ?.createdAtMs;
  return (
    anyOf(filters['reference'], (pattern) => image.names.some((name) => fits(shortName(name), pattern))) &&
    anyOf(filters['dangling'], (value) => /^(1|t|true)$/i.test(value) === (image.names.length === 0)) &&
    anyOf(filters['before'], (name) => image.createdAtMs < (timeOfImage(name) ?? 0)) &&
    anyOf(filters['since'], (name) => image.createdAtMs > (timeOfImage(name) ?? Infinity)) &&
    hasLabels(image.config.config?.Labels ?? {}, filters['label'])
  );
}

/** Reports whether a name, with or without its tag, matches a pattern with `*` wildcards. */
function fits(name: string, pattern: string): boolean {
  const text = pattern
    .replaceAll(/[.+^${}()|[\]\\]/g, '\\$&')
    .replaceAll('*', '[^/]*')
    .replaceAll('?', '[^/]');
  const expression = new RegExp(`^${text}$`);
  return expression.test(name) || expression.test(name.replace(/:[^:/]*$/, ''));
}

export function listedImage(image: NodeImage): object {
  return {
    Id: image.id,
    ParentId: '',
    RepoTags: image.names.map(shortName),
    RepoDigests: image.digests.map(shortName),
    Created: Math.floor(image.createdAtMs / 1000),
    Size: image.sizeBytes,
    SharedSize: -1,
    Containers: -1,
    Labels: image.config.config?.Labels ?? null,
  };
}

export function inspectedImage(image: NodeImage): object {
  const { config, architecture = '', os = 'linux', author = '', rootfs } = image.config;
  return {
    Id: image.id,
    RepoTags: image.names.map(shortName),
    RepoDigests: image.digests.map(shortName),
    Parent: '',
    Comment: '',
    Created: new Date(image.createdAtMs).toISOString(),
    DockerVersion: '',
    Author: author,
    Config: config ?? {},
    Architecture: architecture,
    Os: os,
    Size: image.sizeBytes,
    GraphDriver: { Name: 'overlayfs', Data: null },
    RootFS: { Type: rootfs?.type ?? 'layers', Layers: rootfs?.diff_ids ?? [] },
    Metadata: { LastTagTime: '0001-01-01T00:00:00Z' },
  };
}

/** Returns the image's build steps, newest first. containerd does not report their sizes. */
export function historyOf(image: NodeImage): object[] {
  const steps = image.config.history ?? [{}];
  return steps.toReversed().map((step, i) => ({
    Id: i === 0 ? image.id : '<missing>',
    Created: Math.floor(timeOf(step.created ?? image.config.created) / 1000),
    CreatedBy: step.created_by ?? '',
    Comment: step.comment ?? '',
    Size: 0,
    Tags: i === 0 ? image.names.map(shortName) : null,
  }));
}
