using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace WebEtcd.Node.Backups;

/// <summary>Names of scheduled backups: <c>member-20260131T030000Z.db</c>, with <c>.enc</c> appended if encrypted.</summary>
internal static class BackupName
{
    private const string PlainSuffix = ".db";
    private const string EncryptedSuffix = ".db.enc";
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const int TimeCharacters = 16;
    private const int HashBytes = 4;

    private static readonly string[] PackedSuffixes = [".gz", ".zip", ".zst", ".xz", ".bz2", ".lz4", ".7z", ".tgz", ".tar"];

    /// <summary>
    /// Returns the prefixes of a member's backups; new backups get the first. Members may use the same directory or bucket,
    /// so a name gets a hash if it looks like another one in a file name. Windows and macOS also ignore the case.
    /// </summary>
    /// <param name="memberNames">The names of all members.</param>
    public static string[] PrefixesOf(string member, IEnumerable<string> memberNames)
    {
        string readable = ReadableOf(member);
        string plain = readable + "-";

        // A readable name has no tilde, so it cannot give this prefix.
        string hashed = $"{readable}~{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(member)), 0, HashBytes)}-";
        bool hasTwin = memberNames.Any(other => other != member && ReadableOf(other).Equals(readable, StringComparison.OrdinalIgnoreCase));

        // At most one of the twins is readable and in lower case.
        if (!hasTwin || (member == readable && !member.Any(char.IsAsciiLetterUpper)))
        {
            return [plain, hashed];
        }

        return member == readable ? [hashed, plain] : [hashed];
    }

    /// <summary>Reads when a backup was taken; null if its name has none of these prefixes.</summary>
    public static DateTimeOffset? TimeOfOwn(string name, string[] prefixes) => prefixes.Max(prefix => TimeOf(name, prefix));

    public static string Of(string prefix, DateTimeOffset time, bool isEncrypted) =>
        prefix + time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture) + (isEncrypted ? EncryptedSuffix : PlainSuffix);

    /// <summary>Whether a file has the name of a backup. Another program may have written the file.</summary>
    public static bool IsBackup(string name) => name.EndsWith(PlainSuffix, StringComparison.Ordinal) || name.EndsWith(EncryptedSuffix, StringComparison.Ordinal);

    /// <summary>Returns the name that a file had before it was compressed: <c>a.db</c> for <c>a.db.tar.gz</c>.</summary>
    public static string Unpacked(string name) =>
        PackedSuffixes.Contains(Path.GetExtension(name), StringComparer.OrdinalIgnoreCase) ? Unpacked(name[..name.LastIndexOf('.')]) : name;

    /// <summary>Reads from a file name when the backup was taken; null if the file is not a scheduled backup.</summary>
    /// <param name="prefix">The prefix of one member's backups; null to accept the backups of any member.</param>
    public static DateTimeOffset? TimeOf(string name, string? prefix = null)
    {
        if (!IsBackup(name))
        {
            return null;
        }

        string stem = name[..^(name.EndsWith(EncryptedSuffix, StringComparison.Ordinal) ? EncryptedSuffix : PlainSuffix).Length];
        int timeOffset = prefix?.Length ?? stem.Length - TimeCharacters;
        return timeOffset >= 0 && timeOffset <= stem.Length && (prefix is null || stem.StartsWith(prefix, StringComparison.Ordinal))
            ? ParseTime(stem.AsSpan(timeOffset))
            : null;
    }

    /// <summary>
    /// Reads the last time in a file name, also in that of a copy such as <c>NAME (1).db</c>. It is for choosing and showing backups.
    /// Ownership and pruning go by <see cref="TimeOf"/>, so that they leave a copy alone.
    /// </summary>
    public static DateTimeOffset? FindTime(string name)
    {
        for (int offset = name.Length - TimeCharacters; offset >= 0; offset--)
        {
            if (ParseTime(name.AsSpan(offset, TimeCharacters)) is { } time)
            {
                return time;
            }
        }

        return null;
    }

    /// <summary>On some file systems, macOS stores the attributes of a file in a second one.</summary>
    public static bool IsSideFile(string name) => name.StartsWith("._", StringComparison.Ordinal);

    /// <summary>Returns the prefix in the name of a scheduled backup.</summary>
    public static string PrefixOf(string name) => name[..(name.LastIndexOf(PlainSuffix, StringComparison.Ordinal) - TimeCharacters)];

    private static DateTimeOffset? ParseTime(ReadOnlySpan<char> text) =>
        DateTimeOffset.TryParseExact(text, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? time
            : null;

    private static string ReadableOf(string member)
    {
        string readable = string.Concat(member.Select(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' ? letter : '_'));

        // No listing would show the backups.
        return IsSideFile(readable) ? "_" + readable[1..] : readable;
    }
}
