import Basics
import JobKit
import Testing

@Suite struct ObjectPathTests {
    @Test(arguments: [
        ("object://in/a/b.csv", "a/b.csv", ""),
        ("object://in/a.csv?version=3", "a.csv", "version=3"),
        ("object://in/a.csv?version=3&key=7", "a.csv", "version=3&key=7"),
        ("object://in/why?.txt", "why?.txt", ""),
        ("object://in/a?version=x", "a?version=x", ""),
        ("object://in/a?version=1?version=2&key=7", "a?version=1", "version=2&key=7"),
    ])
    func `only a version at the end is no part of the name`(path: String, name: String, pin: String) throws {
        let object = try #require(try ObjectPath(path))
        #expect(object.collection == "in" && object.name == name && object.pin ?? "" == pin)
    }

    @Test func `a path with a version names its object, whatever that is called`() throws {
        var random = SplitMix64(seed: 1)
        let pieces = ["/", "?", "&", "version=", "key=", "1", "-", "\u{301}", "ä", "%", "object://"]
        for _ in 0..<2_000 {
            let name = (0...random.next() % 6).map { _ in pieces[Int(random.next() % UInt64(pieces.count))] }.joined()
            let read = try #require(try ObjectPath(ObjectPath(collection: "in", name: name, version: 2, key: 7).text))
            #expect(read.name.utf8.elementsEqual(name.utf8) && read.version == 2 && read.key == 7)
        }
    }
}
