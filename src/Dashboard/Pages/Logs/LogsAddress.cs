using System.Globalization;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Logs;

/// <summary>State of the Logs page in its address.</summary>
/// <param name="Least">Only lines of this level and above.</param>
/// <param name="Text">Only lines that contain this text; empty for all.</param>
public sealed record LogsAddress(NodeLogLevel Least, string Text)
{
    private const int DefaultMinutes = 5;

    public static readonly IReadOnlyList<NodeLogLevel> Levels = Enum.GetValues<NodeLogLevel>();

    /// <summary>The time range of the lines. Without a length, the page follows new lines.</summary>
    public TimeRange Range { get; init; } = new(0);

    /// <summary>Only lines of this member; 0 for all members.</summary>
    public ulong Member { get; init; }

    public static LogsAddress Parse(string? level, string? text, string? span = null, string? until = null, string? member = null)
    {
        var range = TimeRange.Parse(span, until);
        return new LogsAddress(Levels.FirstOrDefault(known => Name(known) == level, NodeLogLevel.Debug), text ?? "")
        {
            Range = range is { Minutes: 0, Until.Length: > 0 } ? range with { Minutes = DefaultMinutes } : range,
            Member = ulong.TryParse(member, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) ? id : 0,
        };
    }

    public string Link => LinkOf(PageLinks.Logs);

    /// <summary>The download address of the same lines.</summary>
    public string FileLink => LinkOf(PageLinks.LogsFile);

    public static string Name(NodeLogLevel level) => level.ToString().ToLowerInvariant();

    public ClusterLogQuery QueryOf(int limit, DateTimeOffset now)
    {
        LogQuery query = new(Least, Text.Trim(), limit);
        return new ClusterLogQuery(Range.Minutes == 0 ? query : query with { Since = (Range.End(now) ?? now) - TimeSpan.FromMinutes(Range.Minutes), Until = Range.End(now) }, Member);
    }

    private string LinkOf(string page) => PageLinks.With(
        page,
        ("level", Least == NodeLogLevel.Debug ? null : Name(Least)),
        ("text", Text),
        ("member", Member == 0 ? null : Units.MemberId(Member)),
        ("span", Range.Span),
        ("until", Range.Until));
}
