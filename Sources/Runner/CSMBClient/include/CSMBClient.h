/* The text of share_client.py. */
const char *_Nonnull smbClientScript(void);
