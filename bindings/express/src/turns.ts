// SPDX-License-Identifier: Apache-2.0
import { ReceiptError } from "./error";

/** Lets a limited number of tasks run at once. The others wait in order. */
export class Turns {
  private readonly waiting = new Set<() => void>();

  /** `whenLate` is the error for a task that has waited too long. */
  constructor(
    private free: number,
    private readonly whenLate: string,
  ) {}

  take(maxWaitMillis?: number): Promise<void> {
    if (this.free > 0) {
      this.free--;
      return Promise.resolve();
    }
    return new Promise((resolve, reject) => {
      const admit = () => {
        this.waiting.delete(admit);
        clearTimeout(timer);
        resolve();
      };
      const giveUp = () => {
        this.waiting.delete(admit);
        reject(new ReceiptError(this.whenLate));
      };
      const timer = maxWaitMillis ? setTimeout(giveUp, maxWaitMillis) : undefined;
      this.waiting.add(admit);
    });
  }

  giveBack(): void {
    const [admit] = this.waiting;
    if (admit) admit();
    else this.free++;
  }
}
