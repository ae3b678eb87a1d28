import { describeWireDelays } from './wire-delays.ts';

describeWireDelays('epoll');
