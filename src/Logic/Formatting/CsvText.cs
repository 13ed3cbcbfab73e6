using System.Text;

namespace WebEtcd.Logic.Formatting;

/// <summary>Writes CSV (RFC 4180).</summary>
internal static class CsvText
{
    /// <summary>Write this mark at the start of a file. Without the mark, spreadsheets do not read the file as UTF-8.</summary>
    public const string ByteOrderMark = "\uFEFF";

    private const string LineEnd = "\r\n";

    public static StringBuilder AppendRow(this StringBuilder table, IEnumerable<string> fields) => table.AppendJoin(',', fields.Select(Quote)).Append(LineEnd);

    /// <summary>Escapes user text that a spreadsheet would run as a formula.</summary>
    public static string EscapeFormula(string text) => text is ['=' or '+' or '-' or '@' or '\t' or '\r', ..] ? "'" + text : text;

    private static string Quote(string field) =>
        field.AsSpan().IndexOfAny(",\"\r\n") < 0 ? field : $"\"{field.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
