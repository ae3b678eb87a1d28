/** Asks glibc how much of its heaps is in use. Large blocks have mappings of their own, and are not among that. */
import { linuxFfi } from './ffi.ts';

/** The report has up to 6 KB for each arena, of which a thread has one. */
const reportBytes = 2 ** 20;

let ask: (() => string) | undefined;

/** Returns undefined where the C library does not tell. It walks all free blocks, so it is not to be called often. */
export function allocatedBytes(): number | undefined {
  const report = (ask ??= open())();
  const totals = report.slice(report.lastIndexOf('</heap>'));
  const bytesOf = (type: string): number =>
    Number(new RegExp(`type="${type}".*? size="(\\d+)"`).exec(totals)?.[1] ?? 0);
  return totals.includes('</malloc>') ? bytesOf('current') - bytesOf('fast') - bytesOf('rest') : undefined;
}

/** The functions have four arguments each, as ffi.ts explains. */
function open(): () => string {
  try {
    const {
      fmemopen,
      malloc_info: writeReport,
      fclose,
    } = linuxFfi()!.dlopen(null, {
      fmemopen: { arguments: ['buffer', 'uint64', 'buffer', 'int32'], return: 'pointer' },
      malloc_info: { arguments: ['int32', 'pointer', 'int32', 'int32'], return: 'int32' },
      fclose: { arguments: ['pointer', 'int32', 'int32', 'int32'], return: 'int32' },
    }).functions;
    const [text, mode] = [Buffer.allocUnsafeSlow(reportBytes), Buffer.from('w\0')];
    return () => {
      const file = fmemopen(text, BigInt(reportBytes), mode, 0);
      if (file === 0n) return '';
      writeReport(0, file, 0, 0);
      fclose(file, 0, 0, 0);
      return text.toString('latin1', 0, text.indexOf(0));
    };
  } catch {
    return () => '';
  }
}
