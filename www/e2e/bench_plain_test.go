package e2e

import (
	"fmt"
	"testing"
)

// startPlainReplicas opens three tabs that replicate writes without Raft, in plain JavaScript. This is the baseline: no
// server in a tab can be faster. A page posts values to its Worker, which has the data channels and a file. The
// leader's Worker sends them to the other two, each of which writes and flushes them, and answers. A write is done when
// two of the three files have it. A follower's Worker forwards its page's values to the leader, as a server does.
func startPlainReplicas(t *testing.T) (leader, follower *tab) {
	b, url := startBrowser(t, browserOptions{}), blankPage(t)
	followers := []*tab{b.open(url), b.open(url)}
	leader = b.open(url)
	for i, tb := range append(followers, leader) {
		tb.eval(plainReplica, nil)
		tb.eval(fmt.Sprintf(`ask({file: "plain-%d", leads: %v})`, i, tb == leader), nil)
	}
	for i, tb := range followers {
		tb.eval(fmt.Sprintf(`connect("plain-%d", false), true`, i), nil)
		if err := leader.evalWithin(benchTimeout, fmt.Sprintf(`connect("plain-%d", true)`, i), nil); err != nil {
			t.Fatal(err)
		}
	}
	return leader, followers[0]
}

// plainReplica is JavaScript that starts a page's Worker and defines three functions. ask sends the Worker a message
// and waits for its reply. connect gives the Worker a data channel to the Worker of another tab. put replicates a
// value; values that are put in one task are sent as one batch.
const plainReplica = `(() => {
	const worker = new Worker(URL.createObjectURL(new Blob(["(" + (() => {
		const most = 16 << 10, ahead = 128 << 10, step = 32 << 10, channels = [];
		let file, leads, end = 0, told = 0;
		const save = (bytes) => { file.write(bytes, {at: end}); file.flush(); end += bytes.byteLength; };
		const number = (n) => {
			const bytes = new DataView(new ArrayBuffer(8));
			bytes.setFloat64(0, n);
			return bytes;
		};
		// Flow control: the limit on bytes in flight is "ahead", and the receiver sends a one-byte acknowledgment after
		// every "step" bytes.
		const send = (channel) => {
			while (channel.waiting.length > 0 && channel.flying < ahead) {
				channel.flying += channel.waiting[0].length;
				channel.send(channel.waiting.shift());
			}
		};
		const put = (bytes) => {
			for (const channel of channels) {
				for (let at = 0; at < bytes.length; at += most) channel.waiting.push(bytes.subarray(at, at + most));
				send(channel);
			}
			if (!leads) return;
			save(bytes);
			tell();
		};
		// A value is replicated when this file and that of one follower have it.
		const tell = () => {
			const have = Math.min(end, Math.max(...channels.map((channel) => channel.have ?? 0)));
			if (have <= told) return;
			postMessage({have: told = have});
			for (const channel of channels) if (channel.asks) channel.send(number(told));
		};
		const take = (channel) => new Promise((done) => {
			channels.push(channel);
			Object.assign(channel, {binaryType: "arraybuffer", waiting: [], flying: 0, taken: 0});
			channel.onopen = () => done("open");
			channel.onmessage = ({data}) => {
				if (data.byteLength === 1) { channel.flying -= step; send(channel); return; }
				if (data.byteLength === 8) { channel.have = new DataView(data).getFloat64(0); tell(); return; }
				if (leads) {
					channel.asks = true;
					put(new Uint8Array(data));
				} else {
					save(new Uint8Array(data));
					channel.send(number(end));
				}
				for (channel.taken += data.byteLength; channel.taken >= step; channel.taken -= step) channel.send(new Uint8Array(1));
			};
		});
		const open = async (name) => {
			const folder = await navigator.storage.getDirectory();
			file = await (await folder.getFileHandle(name, {create: true})).createSyncAccessHandle();
			return "file";
		};
		onmessage = async ({data}) => {
			if (Array.isArray(data)) put(new TextEncoder().encode(data.join("")));
			else if (data.file) postMessage(await open(data.file, leads = data.leads));
			else postMessage(await take(data.channel));
		};
	}) + ")()"], {type: "text/javascript"})));
	const answers = [], outstanding = [];
	let values = [];
	window.posted = 0; // total bytes posted by all pages
	worker.onmessage = ({data}) => {
		if (data.have === undefined) { answers.shift()(data); return; }
		while (outstanding[0]?.end <= data.have) outstanding.shift().done();
	};
	window.ask = (what, transfer = []) => new Promise((answer) => {
		answers.push(answer);
		worker.postMessage(what, transfer);
	});
	window.put = (value) => new Promise((done) => {
		window.posted += value.length;
		outstanding.push({end: window.posted, done});
		if (values.push(value) === 1) queueMicrotask(() => { worker.postMessage(values); values = []; });
	});
	window.connect = (name, offers) => {
		const signals = new BroadcastChannel(name), pc = new RTCPeerConnection();
		const send = (m) => signals.postMessage(JSON.stringify({offers, ...m}));
		const channel = pc.createDataChannel("plain", {negotiated: true, id: 0});
		const opened = ask({channel}, [channel]);
		pc.onicecandidate = ({candidate}) => candidate && send({candidate});
		signals.onmessage = async ({data}) => {
			const m = JSON.parse(data);
			if (m.offers === offers) return;
			if (m.candidate) { await pc.addIceCandidate(m.candidate); return; }
			await pc.setRemoteDescription(m.description);
			if (!offers) { await pc.setLocalDescription(); send({description: pc.localDescription}); }
		};
		window.keep = [...(window.keep ?? []), pc, signals];
		if (offers) pc.setLocalDescription().then(() => send({description: pc.localDescription}));
		return opened;
	};
	return true;
})()`
