$at: banner
exec: {$to: exec/banner, $multiline: true}
login: {$to: login/banner, $multiline: true}
motd: {$to: motd/banner, $multiline: true}
prompt_timeout: {$to: prompt-timeout/banner, $multiline: true}
