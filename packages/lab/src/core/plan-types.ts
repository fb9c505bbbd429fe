/** The drivers that run members, and the sets of timings. */
export type DriverName = 'docker' | 'netns' | 'hollow';
export type Timings = 'lab' | 'kubernetes';
/** The container runtimes of real nodes. */
export type NodeRuntime = 'docker' | 'containerd';
