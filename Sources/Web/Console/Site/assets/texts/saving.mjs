// Texts about saves that meet somebody else's: English, German.

export const savingTexts = {
    'difference.lines': ['Changed lines', 'Geänderte Zeilen'],
    'difference.and': ['and', 'und'],
    'difference.always': ['Always', 'Immer'],
    'difference.file': ['The file', 'Die Datei'],
    'difference.layout': [
        'The rules are the same. Only the layout of the file or its diagram differs.',
        'Die Regeln sind gleich. Nur die Form der Datei oder ihr Diagramm ist anders.',
    ],
    'difference.more': [
        'Only the first {count} lines are shown.',
        'Nur die ersten {count} Zeilen werden gezeigt.',
    ],
    'conflict.changed': [
        '{name} was changed after you opened it. Saving would replace these changes:',
        '{name} wurde geändert, nachdem Sie es geöffnet haben. Speichern würde diese Änderungen ersetzen:',
    ],
    'conflict.deleted': [
        '{name} was deleted after you opened it. Saving would bring it back.',
        '{name} wurde gelöscht, nachdem Sie es geöffnet haben. Speichern würde es wieder anlegen.',
    ],
    'conflict.breaks': ['This would break running work: {reason}.', 'Das würde laufende Arbeit stören: {reason}.'],
    'conflict.replace': ['Use my version anyway', 'Trotzdem meine Fassung verwenden'],
    'problem.412': [
        'Nothing was saved. Check the difference first.',
        'Nichts wurde gespeichert. Prüfen Sie zuerst den Unterschied.',
    ],
    'stale.unsaved': [
        'Some of your entries exist only in this tab, so it stays here until the node is back.',
        'Einige Ihrer Eingaben gibt es nur in diesem Tab. Er bleibt deshalb hier, bis der Knoten zurück ist.',
    ],
};
