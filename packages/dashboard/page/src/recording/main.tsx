import { errorMessage } from '@kubelab/component-base/errors';
import { render } from 'preact';
import { fileSource } from '../api/file-source.ts';
import { kube } from '../api/http.ts';
import { readFrom } from '../api/source.ts';
import { App } from '../shell/app.tsx';
import { RecordedTimeBar } from './recorded-time-bar.tsx';
import { Contents, RECORDING_TABS, RecordingPage } from './recording-page.tsx';

const root = document.getElementById('page') ?? document.body;
fileSource(document.getElementById('recording')?.textContent ?? '').then(
  (source) => {
    readFrom(source);
    // Expose `kube` to the browser console and to scripts, for example `await kube('/api/v1/pods')`.
    Object.assign(globalThis, { kube });
    const { replay } = source;
    render(
      <App
        tabs={RECORDING_TABS}
        otherView={<RecordingPage replay={replay} />}
        corner={<Contents replay={replay} />}
        timeBar={<RecordedTimeBar replay={replay} />}
      />,
      root,
    );
  },
  (error: unknown) =>
    render(
      <div class="gate">
        <h1>This recording cannot be read.</h1>
        <p>The file may be truncated or modified. The browser reported: {errorMessage(error)}</p>
      </div>,
      root,
    ),
);
