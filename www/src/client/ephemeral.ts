// The page's ephemeral keys. They belong to its server, so the page sets them again when a new server replaces it.

import type { Result } from "./api";
import { retry, type Server } from "./store";

/** isSet is false until the write is committed. */
interface EphemeralKey {
  value: string;
  isSet: boolean;
}

export class EphemeralKeys {
  #keys = new Map<string, EphemeralKey>();
  /** The calls of cas() in flight that no later call has overridden. */
  #claims = new Set<{ key: string }>();
  #servers = 0;

  constructor(private write: Server["write"]) {}

  /** Called when the page writes a key in another way, which overrides its earlier calls. */
  forget(key: string): void {
    this.#keys.delete(key);
    for (const claim of this.#claims) if (claim.key === key) this.#claims.delete(claim);
  }

  async put(key: string, value: string, isRunning: () => boolean): Promise<Result> {
    const kept = { value, isSet: false },
      isWanted = () => this.#keys.get(key) === kept && isRunning();
    this.forget(key);
    this.#keys.set(key, kept);
    try {
      const result = await retry(() => this.write({ writes: { [key]: value }, whileOpen: true }), isWanted);
      kept.isSet = true;
      return { ...result, value };
    } catch (error) {
      if (isWanted()) this.#keys.delete(key); // a permanent failure, such as an invalid key
      throw error;
    }
  }

  async cas(key: string, old: string | null, value: string): Promise<Result> {
    const claim = { key };
    this.#claims.add(claim);
    try {
      const result = await this.#swap(key, old, value);
      if (this.#claims.has(claim)) this.#keys.set(key, { value, isSet: true });
      return { ...result, value };
    } finally {
      this.#claims.delete(claim);
    }
  }

  /** Restores the keys through a new server, except those that another page has set. */
  restore(): void {
    this.#servers++;
    for (const [key, kept] of this.#keys) if (kept.isSet) void this.#restoreKey(key, kept);
  }

  async #restoreKey(key: string, kept: EphemeralKey): Promise<void> {
    const server = this.#servers,
      isWanted = () => this.#keys.get(key) === kept && this.#servers === server;
    // The key may be absent, or may still have the value that the previous server set.
    for (const old of [null, kept.value]) {
      try {
        await retry(() => this.#swap(key, old, kept.value), isWanted);
        return;
      } catch {
        if (!isWanted()) return;
      }
    }
    this.#keys.delete(key);
  }

  #swap(key: string, old: string | null, value: string) {
    return this.write({ checks: { [key]: old }, writes: { [key]: value }, whileOpen: true });
  }
}
