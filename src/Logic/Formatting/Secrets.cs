using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Google.Protobuf;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// The rule that decides what is a secret. JSON and Kubernetes objects lose only their secret fields, so that their other changes stay visible.
/// Other texts lose the lines that may belong to a secret (<see cref="SecretLines"/>), and in doubt the whole value is hidden.
/// The rule protects from looks at the screen; roles decide who may read a value.
/// </summary>
internal static partial class Secrets
{
    private const int MaxNameLength = 64;
    private const int HintPieceBytes = 16_000;

    /// <summary>More than the longest hint, with each of its characters escaped.</summary>
    private const int HintOverlapBytes = 128;

    /// <summary>At each hint, the patterns look at some hundred characters around it.</summary>
    private const int StepsPerHint = 256;

    /// <summary>The name of a longer key is checked within a budget.</summary>
    private const int FreeKeyBytes = 1024;

    // Words of a name are separated by other characters than letters, or by camel case.
    private const string WordStart = "((?<![a-z])|(?-i:(?<=[a-z])(?=[A-Z])))";
    private const string WordEnd = "((?![a-z])|(?-i:(?<=[a-z])(?=[A-Z])))";

    private const string ChineseWords = "密[码碼钥鑰]|[秘私金][钥鑰]|口令|令牌|凭[证据]|憑[證據]";

    // max_tokens and tokens_per_minute are counts.
    private const string Token = "(?<!" + WordStart + "(max|min|num|total|prompt|completion|input|output|max.?new)[-_. ]?(?=tokens))token"
        + "(?!s?[-_. ]?per" + WordEnd + ")";

    // These may have other letters before them, as in PGPASSWORD.
    private const string LongWords = "passw(or)?d|passphrase|(require|db|pg)pass|masterauth|secret|credential|" + Token
        + "|(api|private|access|account|signing|encryption|client|master|license|ssh|auth|hmac)[-_. ]?key|" + WordStart + "(app|aes)[-_]?key";

    private const string Words =
        "(((" + LongWords + "|pwd)s?(key|hash|value|data)?|" + WordStart + "(pass|pw|creds))" + WordEnd + "|" + ChineseWords + ")";

    // Names such as secretName or token_ttl describe a secret and do not contain it.
    private const string Description = "(" + WordStart
        + "(name|ref|path|file|dir|seconds|ttl|timeout|expiry|lifetime|count|limit|length|size|policy|type|enabled|endpoint)"
        + "|名称|路径|文件|有效期|数量|长度|策略)";

    private const string NotADescription = "(?<!" + Description + ")";

    // A folder such as token-service has the settings of a program.
    private const string Program = "(" + WordStart + "(service|svc|server|manager|controller|operator|bucket)|服[务務])";

    // As in YAML, INI and XML, or with the value in a field of its own.
    private const string RestOfNamedSecret = @"[\w.-]{0,32}" + NotADescription
        + @"\\?[""']?(\s{0,64}[:：=>]|,?\s{0,32}[""']?value[""']?\s{0,8}[:=]|</name>\s{0,32}<value>)";

    private const string Directive = "(?-i:password|requirepass|masterauth)";

    // A flag of a command, or a line of two words as in the configuration of Redis. The look back is expensive, so it waits for the word.
    private const string SecretAfterSpace = @"--([\w.]{1,32}-){0,4}" + Words + @" [^\s-]"
        + "|(?=" + Directive + @")(?<=(^|\n)[ \t]{0,32}[\w.-]{0,64})" + Directive + @"[ \t]{1,64}\S{1,256}\r?(\n|$)";

    // Stands after a name such as DB_PASSWORD, X-Api-Key or dbPassword, which is no word of a sentence.
    private const string IsIdentifier = @"(?<=(_|(?-i:[a-z-][A-Z]))[\w.-]{0,64})(?<!" + Program + ")";

    private const string QuotedValue = @"[""'][^\s""',]";

    // A comma also separates the columns of CSV, so the name must be the first argument of a call, or the first of two fields of a line.
    private const string ValueAfterComma = @"(?<=\( ?[""'][\w.-]{1,64})[""'] ?, {0,8}" + QuotedValue
        + @"|(?<=(^|\n)[\w.-]{1,64})" + IsIdentifier + @", ?[^\s,]{1,256}\r?(\n|$)";

    // As in a Dockerfile, SQL, nginx or PHP. The looks back are expensive, so they run only at the end of the name.
    private const string RestOfNameAndValue = @"(?>[\w.-]{0,32})(?=[ \t""',])" + NotADescription
        + @"([ \t]{1,64}" + QuotedValue + "|" + IsIdentifier + @"[ \t]{1,64}[^\s#]|" + ValueAfterComma + ")";

    // A section of TOML or INI, such as [db.credentials].
    private const string RestOfSection = @"(?<=(^|\n)[ \t]{0,32}\[\[?[\w."" -]{0,128})[\w.""-]{0,64}"
        + "(?<!" + Description + "|" + Program + @")\]";

    // The words are tried at each position of a text, so the three forms share them.
    private const string SecretByWord = Words + "(" + RestOfNamedSecret + "|" + RestOfNameAndValue + "|" + RestOfSection + ")";

    private const string SecretManifest = @"kind""?:\s{0,8}[""']?Secret\b";

    // An image is pinned with name:tag@sha256:digest.
    private const string EndOfLogin = @"@(?!sha\d{3}:)";

    // A login with a slash or an @ looks like a path, so it must be one unquoted word, and its password must not begin like a port.
    private const string LoginOfUrl = @"://[^/\s:@]{0,256}:[^/\s@]{1,256}" + EndOfLogin
        + @"|://(:|[^/\s:?#""<>\[]{1,256}(/[^/\s:?#""<>]{1,256})?:(?!\d{1,5}[/?#,;]))[^\s""<>]{1,256}" + EndOfLogin;

    // The path of a database or a queue has no @, so there a password may begin like a port.
    private const string LoginOfDatabase = @"://(?<=(postgres(ql)?|mysql|mariadb|mongodb(\+srv)?|rediss?|amqps?)://)"
        + @"[^/\s:?#""<>\[]{1,256}:[^\s?""<>]{1,256}@";

    // The patterns do not search further for the @, so a login that is longer than their bound counts without it.
    private const string LongLogin = @"://[^/\s:?#""<>\[]{0,256}:(?!//|\d{1,5}[/?#,;'\\)\]|&])[^\s""<>]{257}|://[\w.~%+=-]{257}"
        + @"|@(?<=\S{257})(tcp[46]?|unix)\(|jdbc:oracle:\w{1,16}:[^/\s@]{1,256}/[^\s@]{257}";

    // A short value of "key" is a name.
    private const string SecretOfQuery = @"[?&](sig|signature)=[^\s&]{8}|[?&]key=[\w-]{20}";

    // A short name, such as git or app, is a user.
    private const string TokenAsUser = @"://(?=[\w.~%+=-]{0,255}[a-z])(?=[\w.~%+=-]{0,255}\d)[\w.~%+=-]{20,256}:?@";

    // A URL, or the address of a database as Go's MySQL driver and Oracle's JDBC driver take it.
    private const string PasswordOfAddress = LoginOfUrl + "|" + LoginOfDatabase + "|" + TokenAsUser + "|" + LongLogin
        + @"|:\S{1,256}@(tcp[46]?|unix)\(|jdbc:oracle:\w{1,16}:[^/\s@]{1,256}/\S{1,256}@";

    // Headers of HTTP, Docker's logins, a JSON Web Token, or a private key.
    private const string KnownCredential =
        @"bearer [\w.~+/-]{8}|authorization[""']?(: ?[""']?|,? {1,8}[""'])basic |""auths"":|(?-i:\.eyJ)[\w-]{8}|PRIVATE KEY( BLOCK)?-----";

    // Issuers mark their tokens: Stripe, OpenAI, GitHub, GitLab, Slack, AWS, Google, Alibaba Cloud, Vault, npm, age, Discord,
    // Telegram, and this server.
    private const string MarkedToken = @"(?<![a-z0-9])(?-i:([sr]k_(live|test)|whsec)_\w{8}|sk-[\w-]{20}|(gh[pousr]|github_pat)_\w{20}|glpat-[\w-]{16}"
        + @"|xox[abprs]-[\w-]{10}|hooks\.slack\.com/services/|(AKIA|ASIA)[0-9A-Z]{16}|AIza[\w-]{30}|LTAI\w{12}|hvs\.[\w-]{20}|npm_[A-Za-z0-9]{30}"
        + @"|AGE-SECRET-KEY-1|discord(app)?\.com/api/webhooks/|telegram\.org/bot\d|wet_\w{16})";

    // Each match of the patterns contains one of these, once its escapes are decoded. Most values have none, and need no further work.
    private static readonly SearchValues<string> Hints = SearchValues.Create(
        [
            "pass", "pw", "secret", "cred", "token", "key", "auth", "://", "@tcp", "@unix", "jdbc:oracle", "bearer ", ".eyJ",
            "密", "钥", "鑰", "口令", "令牌", "凭", "憑",
            "k_live_", "k_test_", "whsec_", "sk-", "ghp_", "gho_", "ghu_", "ghs_", "ghr_", "github_pat_", "glpat-", "xox", "hooks.slack",
            "AKIA", "ASIA", "AIza", "LTAI", "hvs.", "npm_", "wet_", "sig=", "signature=", "/api/webhooks/", "telegram.org/bot",
        ],
        StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the value with placeholders for its secrets; null if it has none. A value that cannot be checked is hidden whole.</summary>
    public static byte[]? Hide(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty)
        {
            return null;
        }

        if (!KubernetesEnvelope.IsEnvelope(value) && HasSecretName(key))
        {
            return Whole(key, value);
        }

        if (!IsUtf16(value) && !HasHint(value))
        {
            return null;
        }

        // Each placeholder hashes the key, and a value can have thousands of them.
        return Interpretation.Run(
            (Key: HiddenValue.Digest(key).ToArray(), Value: value.ToArray()),
            static stored => HideParts(stored.Key, stored.Value),
            static (stored, _) => Whole(stored.Key, stored.Value));
    }

    /// <summary>Returns what a list may show of the first bytes of a value: a placeholder if they contain a secret.</summary>
    public static byte[] HideStart(ReadOnlySpan<byte> key, byte[] start, bool isWhole)
    {
        if (KubernetesEnvelope.TypeOf(start) is var (version, kind))
        {
            return new KubernetesEnvelope(version, kind, "", "", default).ToBytes();
        }

        bool isSecret = isWhole ? Hide(key, start) is not null : HasSecretName(key)
            || Interpretation.Run(start, static start => HasSecretContent(start, isCut: true), static (_, _) => true);
        return isSecret ? Whole(key, start) : start;
    }

    /// <summary>Whether a text contains a secret by the rule for whole values.</summary>
    public static bool HasContent(string text) => InAnySpelling(text, MatchesContent);

    /// <summary>Whether a part of a text contains a secret, or has a word that could name one.</summary>
    public static bool IsMentionedIn(string text) => InAnySpelling(text, Mentions);

    // A backslash is no escape in some formats, as in DOMAIN\token, so the stored spelling counts too.
    private static bool InAnySpelling(string text, Func<string, bool> test) =>
        test(text) || (text.Contains('\\') && test(new string(JsonEscapes.Decode(text.ToCharArray()))));

    private static bool MatchesContent(string text)
    {
        ChargeHints(text);
        return text.AsSpan().ContainsAny(Hints) && SecretContent().IsMatch(text);
    }

    private static bool Mentions(string text)
    {
        ValueBudget.Step(1 + text.Length);
        if (!text.AsSpan().ContainsAny(Hints))
        {
            return false;
        }

        foreach (ValueMatch word in SecretWord().EnumerateMatches(text))
        {
            int end = word.Index + word.Length;
            while (end < text.Length && end - word.Index < MaxNameLength && (char.IsLetterOrDigit(text[end]) || text[end] is '_' or '-'))
            {
                end++;
            }

            if (IsSecretName(text.AsSpan(word.Index..end), isFolder: true))
            {
                return true;
            }
        }

        return MatchesContent(text);
    }

    /// <summary>Whether a name, such as STRIPE_KEY, may be that of a secret. It counts only in a text that has other secrets.</summary>
    public static bool IsDoubtfulName(string name) => DoubtfulName().IsMatch(name);

    /// <summary>Whether a text has a random word or a login in a URL. It counts only in a text that has other secrets.</summary>
    public static bool IsDoubtful(string text)
    {
        foreach (ValueMatch match in LongRun().EnumerateMatches(text))
        {
            ReadOnlySpan<char> run = text.AsSpan(match.Index, match.Length);
            if (run.IndexOfAnyInRange('0', '9') != run.LastIndexOfAnyInRange('0', '9') && run.ContainsAnyExceptInRange('0', '9'))
            {
                return true;
            }
        }

        return LoginOfAddress().IsMatch(text);
    }

    /// <summary>Charges the patterns before they run, because they cannot be interrupted. The caller has charged the text's length.</summary>
    private static void ChargeHints(ReadOnlySpan<char> text)
    {
        for (int at = text.IndexOfAny(Hints); at >= 0; at = text.IndexOfAny(Hints))
        {
            ValueBudget.Step(StepsPerHint);
            text = text[(at + 1)..];
        }
    }

    private static byte[] Whole(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Encoding.UTF8.GetBytes(HiddenValue.For(key, value));

    private static bool HasSecretName(ReadOnlySpan<byte> key) => key.Length <= FreeKeyBytes
        ? HasSecretPart(key)
        : Interpretation.Run(
            key.ToArray(),
            static key =>
            {
                ValueBudget.Step(key.Length);
                return HasSecretPart(key);
            },
            static (_, _) => true);

    private static bool HasSecretPart(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<char> path = Encoding.UTF8.GetString(key);
        foreach (Range part in path.SplitAny('/', ':'))
        {
            // A folder named "authorization" has rules, and no header of HTTP.
            bool isFolder = part.End.Value < path.Length;
            if (IsSecretName(path[part], isFolder) && !(isFolder && path[part].Equals("authorization", StringComparison.OrdinalIgnoreCase)))
            {
                return true;
            }
        }

        return false;
    }

    /// <param name="isFolder">The name belongs to a folder, or to an object of JSON.</param>
    public static bool IsSecretName(ReadOnlySpan<char> name, bool isFolder = false) =>
        SecretWord().IsMatch(name) && !EndsAsDescription().IsMatch(name) && !(isFolder && EndsAsProgram().IsMatch(name));

    // In pieces, because the pool would keep a large buffer for each thread.
    private static bool HasHint(ReadOnlySpan<byte> value)
    {
        char[] text = ArrayPool<char>.Shared.Rent(HintPieceBytes + HintOverlapBytes);
        bool hasHint = false;
        for (int start = 0; start < value.Length && !hasHint; start += HintPieceBytes)
        {
            ReadOnlySpan<byte> piece = value[start..Math.Min(start + HintPieceBytes + HintOverlapBytes, value.Length)];
            Span<char> stored = text.AsSpan(0, Encoding.UTF8.GetChars(piece, text));
            hasHint = stored.ContainsAny(Hints) || (stored.Contains('\\') && JsonEscapes.Decode(stored).ContainsAny(Hints));
        }

        ArrayPool<char>.Shared.Return(text);
        return hasHint;
    }

    private static bool HasSecretContent(ReadOnlySpan<byte> value, bool isCut)
    {
        ValueBudget.Step(value.Length);
        string text = Encoding.UTF8.GetString(value);
        if (IsUtf16(value))
        {
            text = text.Replace("\0", "", StringComparison.Ordinal);
        }

        // Binary formats, such as CBOR and MessagePack, have no sign between a name and its value. A cut can split a character.
        bool isBinary = !KeyText.IsText(isCut ? value[..(value.LastIndexOfAnyInRange((byte)0, (byte)0x7f) + 1)] : value);
        return HasContent(text) || (isCut && InAnySpelling(text, CutSecret().IsMatch)) || (isBinary && LongWord().IsMatch(text));
    }

    // With a byte order mark, or with ASCII at the start.
    private static bool IsUtf16(ReadOnlySpan<byte> value) =>
        value is [0xff, 0xfe, ..] or [0xfe, 0xff, ..] or [> 0, 0, > 0, 0, ..] or [0, > 0, 0, > 0, ..];

    private static byte[]? HideParts(byte[] key, byte[] value)
    {
        try
        {
            return KubernetesEnvelope.IsEnvelope(value) ? HideInEnvelope(key, value) : HideInText(key, value);
        }
        catch (Exception error) when (error is InvalidDataException or InvalidProtocolBufferException)
        {
            // The value is damaged, so its secret fields cannot be found.
            return Whole(key, value);
        }
    }

    private static byte[]? HideInEnvelope(byte[] key, byte[] value)
    {
        if (KubernetesEnvelope.Open(value) is not { } envelope)
        {
            return Whole(key, value);
        }

        KubernetesObject stored = new(envelope);
        byte[]? hidden = HideInObject(key, stored.Content, isKubernetes: true) ?? (stored.IsKnown ? null : JsonPieces.Of(stored.Content));
        return hidden is null ? null : (envelope with { ContentType = KubernetesEnvelope.Json, Raw = hidden }).ToBytes();
    }

    private static byte[]? HideInText(byte[] key, byte[] value)
    {
        using JsonDocument? document = value.AsSpan().TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..] ? ValueTrees.Document(value) : null;
        if (document is not { RootElement: var root })
        {
            return HasSecretContent(value, isCut: false) ? HideLines(key, value) : null;
        }

        bool isKubernetes = root.ValueKind == JsonValueKind.Object && root.TryGetProperty("apiVersion"u8, out _)
            && root.TryGetProperty("metadata"u8, out _);
        bool isSecret = SecretMask.Covers(SecretFields.TextOf(root, "apiVersion"u8), SecretFields.TextOf(root, "kind"u8));
        byte[]? hidden = isSecret
            ? HideInObject(key, KubernetesObject.ParseJson(value), isKubernetes)
            : SecretFields.Hide(key, root, isKubernetes, isMaskedSecret: false);
        return hidden is null ? null : Encoding.UTF8.GetBytes(JsonEscapes.Readable(Encoding.UTF8.GetString(hidden)));
    }

    private static byte[]? HideInObject(byte[] key, JsonObject content, bool isKubernetes)
    {
        bool isSecret = SecretMask.Apply(content, SecretDisplay.Compared);
        using JsonDocument document = KubernetesObject.ToDocument(content);
        return SecretFields.Hide(key, document.RootElement, isKubernetes, isSecret);
    }

    private static byte[] HideLines(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (value.Length > SecretLines.MaxBytes || !KeyText.IsText(value))
        {
            return Whole(key, value);
        }

        // The data of a manifest has harmless names.
        string text = Encoding.UTF8.GetString(value);
        return !Manifest().IsMatch(text) && SecretLines.Hide(key, text) is { } shown ? Encoding.UTF8.GetBytes(shown) : Whole(key, value);
    }

    // Docker keeps its logins in "auths".
    [GeneratedRegex(Words + "|^(authorization|auths)$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex SecretWord();

    [GeneratedRegex(LongWords + "|" + ChineseWords, RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex LongWord();

    [GeneratedRegex(Description + "$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex EndsAsDescription();

    [GeneratedRegex(Program + "$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex EndsAsProgram();

    [GeneratedRegex(
        SecretByWord + "|" + SecretAfterSpace + "|" + SecretManifest
        + "|" + PasswordOfAddress + "|" + SecretOfQuery + "|" + KnownCredential + "|" + MarkedToken,
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex SecretContent();

    [GeneratedRegex(SecretManifest, RegexOptions.IgnoreCase)]
    private static partial Regex Manifest();

    [GeneratedRegex(
        "(keys?|pass(code|wort)?|pw|" + WordStart
        + @"(salt|pepper|dsn|pin|psk|seed|mnemonic|signature|cookie|webhook|private|auths|authorization))[\d_""']*$",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex DoubtfulName();

    // A token as the user's name, a password with a slash or in Oracle's form user/password@, or one that goes on in the next line.
    [GeneratedRegex(@"[:/][^/\s@]{1,256}@|://[^/\s@]{1,256}\\$")]
    private static partial Regex LoginOfAddress();

    [GeneratedRegex("[A-Za-z0-9]{16,}")]
    private static partial Regex LongRun();

    // The password of a URL without its end, or a manifest whose kind follows its data, as kubectl prints a Secret.
    [GeneratedRegex(@"://[^/\s:@]{0,256}:[^/\s@""]{1,256}$|apiVersion""?: ?""?v1""?,?\s{0,16}""?data""?:")]
    private static partial Regex CutSecret();
}
