import Basics
import Testing

@testable import Authentication

@Suite struct SecretTests {
    private let start = ContinuousClock.now

    private static func pair(_ source: String, _ user: UInt8) -> LoginThrottle.Pair {
        LoginThrottle.Pair(source: source, storedHash: [user])
    }

    @Test func `a hash is salted, and matches its own secret alone`() throws {
        let hashes = try (0..<2).map { _ in try #require(SecretHash.make([1, 2, 3], .token)) }

        #expect(hashes[0] != hashes[1])
        #expect(SecretHash.matches([1, 2, 3], hashes[0]))
        #expect(!SecretHash.matches([1, 2], hashes[0]) && !SecretHash.matches([], hashes[0]))
        #expect(!SecretHash.matches([1, 2, 3], []) && !SecretHash.matches([1, 2, 3], hashes[0].dropLast()))
    }

    @Test func `an unknown user costs as much as a known one`() throws {
        let real = try #require(SecretHash.make([1], .password))

        #expect(SecretHash.decoy.prefix(3) == real.prefix(3) && SecretHash.decoy.count == real.count)
    }

    @Test func `SHA-256 gives the value of FIPS 180`() {
        #expect(Digest.hexadecimal(Digest.of(Array("abc".utf8))).hasPrefix("ba7816bf8f01cfea414140de5dae2223"))
    }

    @Test func `100,000 wrong passwords in a minute cost 90 hashes, and hold up nobody else`() {
        var throttle = LoginThrottle()
        let (neighbour, remote) = (Self.pair("a", 2), Self.pair("b", 1))
        throttle.noteRight([7], of: neighbour, at: start)
        var hashes = 0

        for attempt in 0..<100_000 {
            let now = start + .microseconds(600 * attempt)
            if throttle.decide([0], of: Self.pair("a", 1), at: now) != .wait { hashes += 1 }
        }

        let end = start + .seconds(60)
        #expect((85...90).contains(hashes))
        #expect(throttle.decide([7], of: neighbour, at: end) == .known)
        #expect(throttle.decide([9], of: remote, at: end) == .hash(rank: 0), "the attacked user, from elsewhere")
    }

    @Test func `a remembered password does not answer guesses faster than they are allowed`() {
        var throttle = LoginThrottle()
        let pair = Self.pair("a", 1)
        throttle.noteRight([200], of: pair, at: start)

        let decisions = (0...255).map { throttle.decide([UInt8($0)], of: pair, at: start) }

        #expect(!decisions.contains(.known))
        #expect(throttle.decide([200], of: pair, at: start + .seconds(2)) == .known)
    }

    @Test func `a connection that has sent a wrong password gets no short cut`() async throws {
        let (checker, connection) = (SecretChecker(), ConnectionProof())
        let hash = try #require(SecretHash.make([200], .token))
        func check(_ guess: UInt8, on connection: ConnectionProof) async -> Verdict {
            await checker.check(password: [guess], of: "ada", against: hash, from: "a", on: connection)
        }
        let innocent = ConnectionProof()
        #expect(await check(200, on: connection) == .right)
        #expect(await check(200, on: innocent) == .right)

        // Allowances come back with time, so it may take more than one round.
        var isThrottled = false
        for _ in 0..<200 where !isThrottled {
            _ = await check(1, on: connection)
            isThrottled = await check(200, on: connection) == .throttled
        }

        #expect(isThrottled)
        #expect(await check(200, on: innocent) == .right)
    }
}
