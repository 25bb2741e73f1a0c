"""Requests whose body is a template."""

import json
import unittest
from xml.etree import ElementTree

from connectors import Echo
from file_jobs import FileCase


class BusinessFormats(FileCase):
    def test_a_value_in_a_body_stays_text(self):
        echo = Echo(self.addCleanup)
        name = 'Müller & Söhne <a b=\'c\'> "d" ]]> \\ $1\r\n\te"'
        bodies = [
            '<?xml version="1.0"?>\n<Envelope to="${{ name }}"><a>${{ name }}</a><b><![CDATA[${{ short }}]]></b></Envelope>\n',
            '{"say \\"": "to ${{ name }}", "list": ${{ to json([name]) }}}',
            "Dear ${{ name }}",
            "${{ name }}",
        ]
        steps = [{"http": {"url": echo.url, "body": body}} for body in bodies]
        bundle = {"name": "bodies", "inputs": {"name": "string", "short": "string"}, "steps": steps}
        self.thalweg.run_bundle(json.dumps(bundle), name=name, short="a & ]]> <b>")

        xml, document, letter, alone = (request["text"] for request in echo.requests)
        envelope = ElementTree.fromstring(xml)
        self.assertEqual([envelope.get("to"), *(child.text for child in envelope)], [name, name, "a & ]]> <b>"])
        self.assertEqual(json.loads(document), {'say "': f"to {name}", "list": [name]})
        self.assertEqual((letter, alone), (f"Dear {name}", name))


if __name__ == "__main__":
    unittest.main()
