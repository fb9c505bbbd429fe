/** Stops the engine that a killed test has started. The argument is its `OwnEngine`, as JSON. */
import { type OwnEngine, stopOwnEngine } from './engine.ts';

await stopOwnEngine(JSON.parse(process.argv[2] ?? '') as OwnEngine);
