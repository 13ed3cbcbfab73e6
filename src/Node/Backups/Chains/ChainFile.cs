using System.Globalization;

namespace WebEtcd.Node.Backups.Chains;

/// <summary>A state of a cluster. All members have the same state at an index of the log.</summary>
/// <param name="TimeMs">When the writing member had this state, by its clock, in milliseconds since 1970.</param>
internal sealed record BackupPosition(ulong Index, long Revision, long TimeMs)
{
    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(TimeMs);

    /// <summary>Formats a time so that <c>--at</c> accepts it.</summary>
    public static string TextOf(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timeMs).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public override string ToString() => $"{TextOf(TimeMs)} (revision {Revision})";
}

/// <summary>
/// A file of a continuous backup: a piece with the changes between two positions, or a base, which gives the position of a full backup.
/// The name contains all properties, so that a listing shows what can be restored.
/// </summary>
/// <param name="Writer">Id of the member that wrote the file.</param>
/// <param name="Backup">For a base, the name of the full backup; null for a piece.</param>
internal sealed record ChainFile(ulong Chain, BackupPosition From, BackupPosition To, ulong Writer, bool IsEncrypted, string? Backup = null)
{
    private const string PieceSuffix = ".changes";
    private const string BaseSuffix = ".base";
    private const string EncryptedSuffix = ".enc";
    private const string TimeFormat = "yyyyMMdd'T'HHmmssfff'Z'";
    private const int PieceFields = 8;

    public string Name =>
        $"{Chain:x16}_{From.Index:D12}_{To.Index:D12}_{From.Revision}_{To.Revision}_{Format(From)}_{Format(To)}_{Writer:x}"
        + (Backup is null ? PieceSuffix : $"_{Backup}{BaseSuffix}")
        + (IsEncrypted ? EncryptedSuffix : "");

    /// <summary>Returns null for the name of any other file.</summary>
    public static ChainFile? Parse(string name)
    {
        bool isEncrypted = name.EndsWith(EncryptedSuffix, StringComparison.Ordinal);
        string[] fields = Path.GetFileNameWithoutExtension(isEncrypted ? name[..^EncryptedSuffix.Length] : name).Split('_', PieceFields + 1);
        if (fields.Length < PieceFields
            || !ulong.TryParse(fields[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong chain)
            || !ulong.TryParse(fields[7], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong writer)
            || ParsePosition(fields[1], fields[3], fields[5]) is not { } from
            || ParsePosition(fields[2], fields[4], fields[6]) is not { } to)
        {
            return null;
        }

        var file = new ChainFile(chain, from, to, writer, isEncrypted, fields.ElementAtOrDefault(PieceFields));
        return file.Name == name ? file : null;
    }

    private static string Format(BackupPosition position) => position.Time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private static BackupPosition? ParsePosition(string indexText, string revisionText, string timeText) =>
        ulong.TryParse(indexText, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index)
        && long.TryParse(revisionText, NumberStyles.None, CultureInfo.InvariantCulture, out long revision)
        && DateTimeOffset.TryParseExact(timeText, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? new BackupPosition(index, revision, time.ToUnixTimeMilliseconds())
            : null;
}
