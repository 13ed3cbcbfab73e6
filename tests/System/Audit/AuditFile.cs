using System.Text.Json;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Audit;

/// <summary>The audit log of a running server.</summary>
internal sealed class AuditFile(string path)
{
    public string Flag => $"--audit-log={path}";

    public JsonElement[] Lines => [.. Text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line))];

    public string Text => File.Exists(path) ? File.ReadAllText(path) : "";

    /// <summary>Waits until a complete line with this text is in the file.</summary>
    public Task WaitAsync(string text) => Eventually.TrueAsync($"'{text}' in {path}", () =>
    {
        string all = Text;
        int at = all.LastIndexOf(text, StringComparison.Ordinal);
        return Task.FromResult(at >= 0 && all.IndexOf('\n', at) > 0);
    });

    /// <summary>API, method and result of each line, after the user if there is one.</summary>
    public string[] Outcomes(int from = 0) => [.. Lines[from..].Select(line => string.Join(' ', new[] { "user", "way", "method", "result" }.Select(name => TextOf(line, name)).Where(text => text.Length > 0)))];

    public static string TextOf(JsonElement line, string name) => line.TryGetProperty(name, out JsonElement value) ? value.ToString() : "";
}
