// Texts of restarts, invitations, switch-overs and holds: English, German.

export const administrationTexts = {
    'progress.keep-open': ['Keep this tab open until it has finished.', 'Lassen Sie diesen Tab bis zum Ende offen.'],
    'progress.stop': ['Stop', 'Anhalten'],
    'progress.waiting': ['Waiting: {reason}', 'Wartet: {reason}'],
    'progress.ended': ['“{title}” has ended.', '„{title}“ ist beendet.'],
    'restart.title': ['Restart in turn', 'Reihum neu starten'],
    'restart.confirm': ['Restart', 'Neu starten'],
    'restart.hint': [
        'The nodes restart one at a time, each only when it can stop safely, and then the runners. Interrupted ' +
            'jobs are retried.',
        'Die Knoten starten nacheinander neu, jeder erst, wenn das sicher ist, danach die Runner. Unterbrochene ' +
            'Jobs werden wiederholt.',
    ],
    'restart.serves': ['The cluster keeps serving.', 'Der Cluster arbeitet weiter.'],
    'restart.pauses': [
        'With fewer than three voters, work pauses while a node restarts.',
        'Mit weniger als drei Stimmen ruht die Arbeit, während ein Knoten neu startet.',
    ],
    'restart.checking': ['Checking the nodes', 'Knoten prüfen'],
    'restart.turn': ['Restarting {name}', 'Neustart: {name}'],
    'restart.no-response': ['this node does not respond', 'dieser Knoten antwortet nicht'],
    'restart.reachable': ['The reachable nodes have restarted.', 'Die erreichbaren Knoten sind neu gestartet.'],
    'restart.done': ['All nodes have restarted.', 'Alle Knoten sind neu gestartet.'],
    'restart.failed': [
        '{reason}. No further node was restarted.',
        '{reason}. Kein weiterer Knoten wurde neu gestartet.',
    ],
    'restart.late': [
        'There was no progress for ten minutes: {reason}. Read its log, and restart again once it is back.',
        'Zehn Minuten ohne Fortschritt: {reason}. Lesen Sie sein Protokoll und wiederholen Sie den Neustart später.',
    ],
    'restart.stopped': ['Stopped. No further node is restarted.', 'Angehalten. Kein weiterer Knoten startet neu.'],
    'switch.title': ['Switch over', 'Standort wechseln'],
    'switch.hint': [
        'The nodes of the chosen standby site get all votes once they have caught up, and the other nodes ' +
            'become the standby. Nothing is lost, and all nodes keep serving. Both sites must be running.',
        'Die Knoten des gewählten Reservestandorts erhalten alle Stimmen, sobald sie aufgeholt haben; die ' +
            'anderen werden zur Reserve. Nichts geht verloren, alle Knoten arbeiten weiter. Beide Standorte müssen ' +
            'laufen.',
    ],
    'switch.to': ['Site that gets the votes', 'Standort, der die Stimmen erhält'],
    'switch.step': ['Moving the votes to {site}', 'Stimmen an {site} übergeben'],
    'switch.done': [
        'The cluster runs at {site} now. The other nodes are its standby.',
        'Der Cluster läuft jetzt in {site}. Die anderen Knoten sind seine Reserve.',
    ],
    'switch.stopped': [
        'The switch-over may be incomplete. Repeat it, or choose the old site to go back.',
        'Der Wechsel ist vielleicht unvollständig. Wiederholen Sie ihn oder wählen Sie den alten Standort.',
    ],
    'lift.held': ['The cluster is on hold', 'Der Cluster ist gesperrt'],
    'lift.title': ['Lift the hold', 'Sperre aufheben'],
    'lift.hint': [
        'Schedules, triggers, jobs, webhooks and backups start on all nodes. This cannot be undone. First stop ' +
            'the cluster that this one is a copy of, or the site that has taken over: otherwise both do the same ' +
            'work.',
        'Zeitpläne, Auslöser, Jobs, Webhooks und Sicherungen laufen auf allen Knoten an. Das ist endgültig. ' +
            'Halten Sie erst das Original dieser Kopie an oder den Standort, der übernommen hat; sonst tun beide ' +
            'dieselbe Arbeit.',
    ],
    'lift.retire': [
        'Also retire the original cluster {id}, so that it holds itself if it starts',
        'Auch das Original {id} stilllegen, damit es sich beim Start selbst sperrt',
    ],
    'lift.done': ['The hold is lifted.', 'Die Sperre ist aufgehoben.'],
    'lift.unreached': [
        'These nodes did not respond, and follow when they are back: {nodes}',
        'Diese Knoten antworten nicht und folgen, sobald sie zurück sind: {nodes}',
    ],
    'lift.unsigned': [
        'This server has no backup key or secrets key, so an original that has one ignores its retirement.',
        'Dieser Server hat keinen Schlüssel; ein Original mit Schlüssel ignoriert daher die Stilllegung.',
    ],
    'invite.title': ['Invite a node', 'Knoten einladen'],
    'invite.replace': ['Replace the node', 'Knoten ersetzen'],
    'invite.confirm': ['Create the token', 'Token erzeugen'],
    'invite.hint': [
        'This creates a join token for one machine, and shows the command to run there. A machine that joins ' +
            'gets all data and keys.',
        'Erzeugt ein Token für einen Rechner und zeigt den Befehl, der dort auszuführen ist. Wer beitritt, ' +
            'erhält alle Daten und Schlüssel.',
    ],
    'invite.replace-hint': [
        'Node {node} is removed permanently when its replacement joins.',
        'Knoten {node} wird endgültig entfernt, sobald sein Ersatz beitritt.',
    ],
    'invite.address': ['Address of the new machine', 'Adresse des neuen Rechners'],
    'invite.address-hint': [
        'The host name or IP address at which the other nodes reach it',
        'Name oder IP-Adresse, unter der die anderen Knoten ihn erreichen',
    ],
    'invite.standby': ['As a standby node, without a vote', 'Als Reserveknoten, ohne Stimme'],
    'invite.run': [
        'Install Thalweg on the new machine, and run this there as root within {duration}. The token is not ' +
            'shown again.',
        'Installieren Sie Thalweg auf dem neuen Rechner und führen Sie dies dort binnen {duration} als root ' +
            'aus. Das Token wird nicht erneut gezeigt.',
    ],
    'invite.command': ['Command', 'Befehl'],
    'invite.waiting': ['Waiting for the machine', 'Wartet auf den Rechner'],
    'invite.joined': ['Node {node} has joined ({role}).', 'Knoten {node} ist beigetreten ({role}).'],
    'invite.open': ['Open invitations', 'Offene Einladungen'],
    'invite.by': ['Invited by', 'Eingeladen von'],
    'invite.expires': ['Expires', 'Läuft ab'],
    'invite.withdraw': ['Withdraw', 'Zurückziehen'],
    'invite.withdrawn': ['The invitation is withdrawn.', 'Die Einladung ist zurückgezogen.'],
    'backups.turn-on': ['Turn on backups', 'Sicherungen einschalten'],
    'backups.move': ['Change the location', 'Speicherort ändern'],
    'backups.hint': [
        'Each node writes its backups and its log there. The nodes first check the location, and then restart in turn.',
        'Jeder Knoten schreibt Sicherungen und Log dorthin. Die Knoten prüfen erst den Speicherort und starten ' +
            'dann reihum neu.',
    ],
    'backups.folder-hint': [
        'A folder on another disk or a share, such as /var/backups/thalweg, or s3://bucket/prefix. Under systemd, ' +
            'any other folder must be in the unit’s ReadWritePaths on every node.',
        'Ein Ordner auf einer anderen Platte oder Freigabe, etwa /var/backups/thalweg, oder s3://bucket/prefix. ' +
            'Unter systemd muss jeder andere Ordner auf jedem Knoten in ReadWritePaths stehen.',
    ],
};
