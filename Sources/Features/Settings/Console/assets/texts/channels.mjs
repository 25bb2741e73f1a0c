// Texts of the alarm channels: English, German.

export const channelTexts = {
    'page.channels': ['Alarm channels', 'Alarmkanäle'],
    'channels.hint': ['Where the cluster sends its alarms.', 'Wohin der Cluster seine Alarme sendet.'],
    'channels.list': ['Channels', 'Kanäle'],
    'channels.none': [
        'There is no channel, so nobody is notified of alarms. An administrator can add one for mail, a ' +
            'webhook, Alertmanager or the system log.',
        'Es gibt keinen Kanal, daher erfährt niemand von Alarmen. Ein Administrator kann einen für E-Mail, ' +
            'Webhook, Alertmanager oder das Systemprotokoll anlegen.',
    ],
    'channels.no-dead-man': [
        'A cluster that is completely down cannot notify you. Add a dead man’s switch for that case.',
        'Ein ganz ausgefallener Cluster kann niemanden benachrichtigen. Legen Sie dafür einen Totmannschalter an.',
    ],
    'channels.add': ['Add a channel', 'Kanal anlegen'],
    'channels.add-hint': [
        'It applies at once, and also gets the alarms that are open now.',
        'Er gilt sofort und erhält auch die Alarme, die gerade offen sind.',
    ],
    'channels.name-rule': [
        'Use letters, digits, dots and hyphens, and a name that no other channel has.',
        'Verwenden Sie Buchstaben, Ziffern, Punkte und Striche und einen noch freien Namen.',
    ],
    'channels.url': ['URL', 'URL'],
    'channels.kept': [
        'Leave it empty to keep the stored value.',
        'Leer lassen, um den gespeicherten Wert zu behalten.',
    ],
    'channels.secret': ['Signing secret', 'Signaturschlüssel'],
    'channels.secret-hint': [
        'Copy it now if the receiver checks signatures. It is not shown again.',
        'Kopieren Sie ihn jetzt, wenn der Empfänger Signaturen prüft. Er wird nicht erneut gezeigt.',
    ],
    'channels.from': ['Sender', 'Absender'],
    'channels.to': ['Recipients', 'Empfänger'],
    'channels.to-hint': ['Mail addresses, with commas between them', 'E-Mail-Adressen, durch Kommas getrennt'],
    'channels.tls': ['Require TLS', 'TLS verlangen'],
    'channels.user': ['User name', 'Benutzername'],
    'channels.password': ['Password', 'Passwort'],
    'channels.ca': ['CA file', 'CA-Datei'],
    'channels.ca-hint': [
        'For a private CA: the path of its PEM file on the nodes',
        'Für eine private CA: der Pfad ihrer PEM-Datei auf den Knoten',
    ],
    'channels.match-hint': [
        'Ids, kinds or sources, such as node-down or backup-*',
        'Kennungen, Arten oder Quellen, etwa node-down oder backup-*',
    ],
    'channels.sends': ['Sends', 'Sendet'],
    'channels.receiver': ['Receiver', 'Empfänger'],
    'channels.pings': ['Pings while the cluster works', 'Lebenszeichen, solange der Cluster arbeitet'],
    'channels.local': ['From this node’s own file', 'Aus der Datei dieses Knotens'],
    'channels.saved': ['The channel is saved.', 'Der Kanal ist gespeichert.'],
    'channels.remove': ['Remove {name}', '{name} entfernen'],
    'channels.remove-hint': [
        'It gets no further alarms, and its credentials are deleted.',
        'Er erhält keine Alarme mehr, und seine Zugangsdaten werden gelöscht.',
    ],
    'channels.removed': ['The channel is removed.', 'Der Kanal ist entfernt.'],
    'channels.test': ['Test', 'Testen'],
    'channels.test-title': ['Test {name}', '{name} testen'],
    'channels.test-hint': [
        'Node {node} sends a test notification to the real receiver, which may page somebody.',
        'Knoten {node} sendet eine Testnachricht an den echten Empfänger; das kann jemanden alarmieren.',
    ],
    'channels.send': ['Send a test', 'Test senden'],
    'channels.sending': ['Sending the notification', 'Nachricht senden'],
    'channels.tested': [
        'The receiver accepted the test notification.',
        'Der Empfänger hat die Testnachricht angenommen.',
    ],
    'channels.failed': [
        '{reason}\nCheck the receiver or change the channel, and test it again.',
        '{reason}\nPrüfen Sie den Empfänger oder ändern Sie den Kanal, und testen Sie erneut.',
    ],
    'via.mail': ['Mail', 'E-Mail'],
    'via.webhook': ['Webhook', 'Webhook'],
    'via.slack': ['Slack', 'Slack'],
    'via.teams': ['Microsoft Teams', 'Microsoft Teams'],
    'via.alertmanager': ['Alertmanager', 'Alertmanager'],
    'via.dead-man': ['Dead man’s switch', 'Totmannschalter'],
    'via.syslog': ['System log', 'Systemprotokoll'],
    'receiver.mail': [
        'The mail server, such as smtp://mail.example.com:587',
        'Der Mailserver, etwa smtp://mail.example.com:587',
    ],
    'receiver.webhook': [
        'Gets each notification as a signed CloudEvent, by POST',
        'Erhält jede Nachricht per POST als signiertes CloudEvent',
    ],
    'receiver.slack': ['The URL of an incoming webhook', 'Die URL eines eingehenden Webhooks'],
    'receiver.teams': ['The webhook URL of a workflow', 'Die Webhook-URL eines Workflows'],
    'receiver.alertmanager': ['The address of Prometheus Alertmanager', 'Die Adresse des Prometheus Alertmanager'],
    'receiver.dead-man': [
        'Gets a ping every minute, and alerts you when the pings stop',
        'Erhält jede Minute ein Lebenszeichen und alarmiert, wenn es ausbleibt',
    ],
    'from.info': ['All severities', 'Alle Schweregrade'],
    'from.warning': ['Warnings and critical alarms', 'Warnungen und kritische Alarme'],
    'from.critical': ['Critical alarms', 'Kritische Alarme'],
};
