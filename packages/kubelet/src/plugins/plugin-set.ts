export interface RegisteredPlugin {
  readonly name: string;
  close(): void;
}

export interface PluginSetOptions<T extends RegisteredPlugin> {
  /**
   * Connects to a plugin. Throws if the plugin cannot be used, in which case the plugin is notified that its
   * registration failed.
   */
  connect(name: string, socket: string, versions: readonly string[]): Promise<T>;
  /**
   * Called when plugins were added or removed. The callback should throw if it fails to report the change.
   */
  onChange?(plugins: readonly T[]): Promise<void>;
}

export type DriversOfType = readonly [type: string, drivers: PluginSet<RegisteredPlugin>];

/** The registered plugins of one type. */
export class PluginSet<T extends RegisteredPlugin> {
  readonly #options: PluginSetOptions<T>;
  /** The plugins, indexed by socket key. */
  readonly #plugins = new Map<string, T>();

  constructor(options: PluginSetOptions<T>) {
    this.#options = options;
  }

  list(): T[] {
    return [...this.#plugins.values()];
  }

  /** Returns the most recently registered plugin with this name. */
  get(name: string): T | undefined {
    return [...this.#plugins.values()].findLast((plugin) => plugin.name === name);
  }

  async add(key: string, name: string, socket: string, versions: readonly string[]): Promise<void> {
    const plugin = await this.#options.connect(name, socket, versions);
    this.#plugins.set(key, plugin);
    try {
      await this.#options.onChange?.(this.list());
    } catch (error) {
      this.#plugins.delete(key);
      plugin.close();
      throw error;
    }
  }

  async remove(key: string): Promise<void> {
    this.#plugins.get(key)?.close();
    if (this.#plugins.delete(key)) await this.#options.onChange?.(this.list());
  }

  close(): void {
    for (const plugin of this.#plugins.values()) plugin.close();
  }
}
