import { describeWireDelays } from './wire-delays.ts';

describeWireDelays('io_uring');
