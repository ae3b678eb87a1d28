/** Users as the door under test knows them: the default one, whose password is what requirepass is at the moment. */
import { AccessControl } from '../../../src/acl/access-control.ts';
import { byteText } from '../../../src/base/text-file.ts';

const ignore = (): void => undefined;

export class DoorAccess extends AccessControl {
  readonly #values: { readonly requirepass: string };
  #password = '';

  constructor(values: { readonly requirepass: string }) {
    super({ filePath: '', hasAllChannels: () => false, onChange: ignore, onRefusal: ignore, log: ignore, shared: { write: ignore } });
    this.#values = values;
  }

  override get needsPassword(): boolean {
    if (this.#password !== this.#values.requirepass) {
      this.#password = this.#values.requirepass;
      this.setUser('default', this.#password === '' ? ['nopass'] : ['resetpass', `>${byteText(this.#password)}`]);
    }
    return super.needsPassword;
  }
}
