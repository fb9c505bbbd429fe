export interface PreparedVolume {
  readonly path: string;
  /** Whether the volume depends on API data that can change: its files, its size, or its driver's tokens. */
  readonly needsRefresh?: boolean;
  /** True for configMap, secret, downwardAPI and projected volumes. */
  readonly hasApiFiles?: boolean;
  /** True if the volume's mount options make it read-only. A runtime might otherwise mount it writable. */
  readonly isReadOnly?: boolean;
  /** If a user chose the path, the `hostPath` type that it must have whenever a container starts. */
  readonly hostPathType?: string | undefined;
  /** For a hostPath or local volume, the real path that holds its data on the node. */
  readonly nodePath?: string;
  /** A supplemental group for the pod's containers. */
  readonly group?: string | undefined;
  /** For a claim, the plugin of its PersistentVolume. */
  readonly plugin?: string;
}

/** Remembers which volumes of one pod are prepared, and which operations on them are in progress. */
export class PodVolumes {
  readonly prepared = new Map<string, PreparedVolume>();
  /** The plugin of each volume whose set-up has begun, for metrics. */
  readonly plugins = new Map<string, string>();
  readonly #preparing = new Map<string, Promise<PreparedVolume>>();
  /** The set-ups in progress that may mount something, which a release has to wait for. */
  readonly mounting = new Set<Promise<unknown>>();
  /** The refresh in progress. It never rejects. */
  refreshing: Promise<unknown> | undefined;
  /** The pod's labels and annotations at the last refresh. */
  metadata: string | undefined;
  isReleased = false;

  /** Calls `prepare` unless the volume is prepared or being prepared. A failure is not remembered. */
  async once(name: string, prepare: () => Promise<PreparedVolume>): Promise<PreparedVolume> {
    const known = this.prepared.get(name) ?? this.#preparing.get(name);
    if (known !== undefined) return known;
    const preparing = prepare();
    this.#preparing.set(name, preparing);
    try {
      const volume = await preparing;
      this.prepared.set(name, volume);
      return volume;
    } finally {
      this.#preparing.delete(name);
    }
  }
}
