import Basics
import Testing

@Suite struct EncodingsTests {
    @Test func `everything but the unreserved characters is percent-encoded`() {
        #expect("aZ09-._~".percentEncoded == "aZ09-._~")
        #expect("a b/\n%é".percentEncoded == "a%20b%2F%0A%25%C3%A9")
        #expect(PercentEncoding.encode("a/b") { $0 == UInt8(ascii: "/") } == "%61/%62")
        #expect(PercentEncoding.escape(9) == "%09")
    }

    @Test(arguments: [("a%20%c3%A9", "a é"), ("%2525", "%25"), ("%%41%+1%4", "%A%+1%4"), ("%FF", "\u{FFFD}")])
    func `decoding keeps what is no escape`(text: String, decoded: String) {
        #expect(PercentEncoding.decode(text[...].utf8) == decoded)
    }

    @Test func `padded Base64 has only the standard alphabet, and no padding is missing`() {
        for (text, encoded) in [("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foob", "Zm9vYg==")] {
            #expect(Base64.encode(text: text) == encoded)
            #expect(Base64.decode(padded: encoded) == Array(text.utf8))
        }
        #expect(Base64.decode(padded: "+/8==") == [0xFB, 0xFF])
        for text in ["Zg", "Zg=", "Z===", "=", "====", "-_8=", "Zg==\n", "Zm 9v", "Zg==Zg=="] {
            #expect(Base64.decode(padded: text) == nil, "\(text)")
        }
    }

    @Test func `the Base64 of URLs has its own alphabet and no padding`() {
        #expect(Base64.encode(url: [0xFB, 0xFF]) == "-_8")
        #expect(Base64.decode(url: "-_8") == [0xFB, 0xFF])
        #expect(Base64.decode(url: "+/8=") == nil)
    }

    @Test func `markup is escaped with or without its quotation marks`() {
        #expect(XMLText.escapedMarkup("<&>\"'\r\n") == "&lt;&amp;&gt;&quot;&#39;\r\n")
        #expect(XMLText.escapedMarkup("<&>\"'\r\n", quotes: false) == "&lt;&amp;&gt;\"'\r\n")
    }

    @Test func `trimming takes from both ends only`() {
        #expect("\r\n a b\u{A0}".trimmed == "a b")
        #expect(" \t".trimmed == "")
        #expect([0, 1, 0, 2, 0, 0].trimming { $0 == 0 } == [1, 0, 2])
    }
}
