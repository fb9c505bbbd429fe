import { render } from 'preact';
import { liveSource } from './api/live-source.ts';
import { readFrom } from './api/source.ts';
import { Lessons } from './lesson/lessons.tsx';
import { App } from './shell/app.tsx';
import { Identity } from './shell/identity.tsx';
import { LabNotice } from './shell/lab-notice.tsx';
import { TimeBar } from './time/time-bar.tsx';

readFrom(liveSource);
const root = document.getElementById('page');
if (root !== null)
  render(<App corner={<Identity />} side={<Lessons />} notice={<LabNotice />} timeBar={<TimeBar />} />, root);
