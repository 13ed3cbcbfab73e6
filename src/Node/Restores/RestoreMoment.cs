using System.Globalization;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Restores;

/// <summary>The value of <c>--at</c>: a revision, a time, or neither for the latest state.</summary>
internal sealed record RestoreMoment(long? Revision = null, long? TimeMs = null)
{
    public const string Forms = "latest, a revision, how long ago (90s, 1h30m, 2d), or a time like 14:00, '2030-01-31 14:00:05 UTC' or 2030-01-31T14:00+01:00";

    /// <summary>
    /// With a revision: the last entry of the old log whose changes of leases and users are restored. <c>REVISION@INDEX</c> names the state
    /// that <c>latest</c> has found, also after the chain has grown.
    /// </summary>
    public ulong? Index { get; init; }

    public bool IsLatest => Revision is null && TimeMs is null;

    /// <summary>The text that <see cref="Parse"/> reads as this moment, on any machine and at any time.</summary>
    public string Argument => this switch
    {
        { Index: { } index } => FormattableString.Invariant($"{Revision}@{index}"),
        { Revision: { } revision } => revision.ToString(CultureInfo.InvariantCulture),
        _ => ToString(),
    };

    /// <summary>The last moment that a chain can restore by the names of its files; null if it has no full backup.</summary>
    public static RestoreMoment? LastOf(BackupChain chain) => chain.Periods switch
    {
        [.., { End: var end }] => end.Index < chain.End.Index ? new RestoreMoment(end.Revision) { Index = end.Index } : new RestoreMoment(),
        _ => null,
    };

    /// <summary>Returns null if the text has none of the <see cref="Forms"/>.</summary>
    /// <param name="localZone">Applies to a time without a zone.</param>
    public static RestoreMoment? Parse(string text, DateTimeOffset now, TimeZoneInfo localZone)
    {
        text = text.Trim();
        if (text.Equals("latest", StringComparison.OrdinalIgnoreCase) || text.Equals("now", StringComparison.OrdinalIgnoreCase))
        {
            return new RestoreMoment();
        }

        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long revision))
        {
            return revision > 0 ? new RestoreMoment(revision) : null;
        }

        if (text.Split('@') is [string left, string right]
            && long.TryParse(left, NumberStyles.None, CultureInfo.InvariantCulture, out revision)
            && ulong.TryParse(right, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index))
        {
            return revision > 0 ? new RestoreMoment(revision) { Index = index } : null;
        }

        return TimeText.TryParse(text, TimeZoneInfo.ConvertTime(now, localZone), out DateTimeOffset time, localZone)
            ? new RestoreMoment(TimeMs: time.ToUnixTimeMilliseconds())
            : null;
    }

    public override string ToString() => Revision is not null ? $"revision {Argument}" : TimeMs is { } ms ? BackupPosition.TextOf(ms) : "latest";
}
