/** Reports whether WebRTC is usable. Extensions that disable it remove the class, or replace it with a stub. */
export function hasWebRTC(): boolean {
  try {
    const connection = new RTCPeerConnection();
    connection.close();
    return connection instanceof EventTarget; // also true if an extension has merely wrapped the constructor
  } catch (error) {
    return (error as Error).name === "InvalidStateError"; // Firefox is offline, and will connect once it is not
  }
}
