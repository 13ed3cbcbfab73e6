using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Bolt;

namespace WebEtcd.Node.Restores;

/// <summary>A summary of a backup, in the formats of <c>etcdutl snapshot status</c>.</summary>
internal static class BackupStatusText
{
    public const string Simple = "simple";

    private static readonly Dictionary<string, Func<BackupSummary, string>> Formats = new(StringComparer.Ordinal)
    {
        [Simple] = summary => string.Join(", ", Cells(summary)),
        ["table"] = Table,
        ["json"] = summary => new JsonObject { ["hash"] = summary.Hash, ["revision"] = summary.Revision, ["totalKey"] = summary.TotalKeys, ["totalSize"] = summary.TotalSize }.ToJsonString(),
        ["fields"] = summary => $"\"Hash\" : {summary.Hash}\n\"Revision\" : {summary.Revision}\n\"Keys\" : {summary.TotalKeys}\n\"Size\" : {summary.TotalSize}",
    };

    public static IReadOnlyCollection<string> Names => Formats.Keys;

    /// <param name="format">One of <see cref="Names"/>.</param>
    public static string Of(BackupSummary summary, string format) => Formats[format](summary);

    private static string[] Cells(BackupSummary summary) =>
        [$"{summary.Hash:x}", Format(summary.Revision), Format(summary.TotalKeys), Units.BytesLikeEtcdutl(summary.TotalSize)];

    private static string Format(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Table(BackupSummary summary)
    {
        string[] headings = ["HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"];
        string[] cells = Cells(summary);
        int[] widths = [.. headings.Zip(cells, (head, cell) => Math.Max(head.Length, cell.Length))];
        var text = new StringBuilder();
        text.Append(Border('┌', '┬', '┐', widths)).Append('\n');
        text.Append(Row(headings.Zip(widths, Center))).Append('\n');
        text.Append(Border('├', '┼', '┤', widths)).Append('\n');
        text.Append(Row(cells.Zip(widths, (cell, width) => cell.PadLeft(width)))).Append('\n');
        return text.Append(Border('└', '┴', '┘', widths)).ToString();
    }

    private static string Border(char left, char separator, char right, int[] widths) => left + string.Join(separator, widths.Select(width => new string('─', width + 2))) + right;

    private static string Row(IEnumerable<string> cells) => $"│ {string.Join(" │ ", cells)} │";

    private static string Center(string text, int width) => text.PadLeft(text.Length + ((width - text.Length) / 2)).PadRight(width);
}
