// Makes Chromium's files fail with the errors of WebKit, which has such files only on Apple's systems. The files, their
// locks and the quota are still Chromium's own.
{
  const invalidState = () => new DOMException("The object is in an invalid state.", "InvalidStateError");

  for (const [{ prototype }, name] of [
    [FileSystemFileHandle, "createSyncAccessHandle"],
    [FileSystemDirectoryHandle, "removeEntry"],
  ]) {
    const original = prototype[name];
    prototype[name] = function (...args) {
      return original.apply(this, args).catch((error) => {
        throw error.name === "NoModificationAllowedError" ? invalidState() : error;
      });
    };
  }

  const { write } = FileSystemSyncAccessHandle.prototype;
  FileSystemSyncAccessHandle.prototype.write = function (bytes, place) {
    try {
      if (write.call(this, bytes, place) === bytes.length) return bytes.length;
    } catch (error) {
      if (error.name !== "QuotaExceededError") throw error;
    }
    throw invalidState();
  };
}
