package rules

// Rules about locks. Breaches are found in stacks: see explainDeadlock in package suite.

var RPCUnderLock = rule("rpc-under-lock", about{
	sentence: "No lock is held while an RPC is under way.",
	where:    "the lab's advice on locking",
	question: "Who can use this server while it waits for the reply?",
	look:     "Take what you need under the lock, release it, call, and take the lock again.",
})

var ApplyUnderLock = rule("apply-under-lock", about{
	sentence: "No lock is held while sending on applyCh: the service may be in Snapshot, waiting for it.",
	where:    "the lab's advice on locking",
	question: "The service may be calling Snapshot at this moment. What does Snapshot need?",
	look:     "Copy the entries under the lock, release it, and send then.",
})

var WaitUnderLock = rule("wait-under-lock", about{
	sentence: "No lock is held while waiting for something else.",
	where:    "the lab's advice on locking",
	question: "What has to happen so that the wait ends, and does that need the same lock?",
	look:     "The stacks below show who holds the lock and who waits.",
})

var LockNotReleased = rule("lock-not-released", about{
	sentence: "A lock that was taken is released, on every way out.",
	where:    "the lab's advice on locking",
	question: "Which way out of the function forgets the lock?",
	look:     "Look at every return between Lock and Unlock.",
})
