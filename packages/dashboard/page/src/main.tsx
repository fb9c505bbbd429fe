import { render } from 'preact';
import { liveSource } from './api/live-source.ts';
import { readFrom } from './api/source.ts';
import { App } from './shell/app.tsx';

readFrom(liveSource);
const root = document.getElementById('page');
if (root !== null) render(<App />, root);
