using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>A value in a table cell of a few lines.</summary>
internal static class RowValue
{
    private const int MaxObjectLines = 6;
    private const int MaxLineCharacters = 120;

    /// <summary>Returns the title and the first fields of a Kubernetes object; null for any other value.</summary>
    /// <remarks>A Secret that cannot be laid out becomes dots, because callers show other values plainly.</remarks>
    public static string? OfObject(ReadOnlyMemory<byte> value)
    {
        if (KubernetesYaml.Of(value, secrets: SecretDisplay.Compared) is not { } yaml)
        {
            return KubernetesYaml.IsSecret(value) ? HiddenValue.Dots : null;
        }

        string[] body = [.. yaml.BodyLines().Take(MaxObjectLines + 1).Select(Shorten)];
        string text = string.Join('\n', [Shorten(yaml.Title), .. body.Take(MaxObjectLines)]);
        return body.Length > MaxObjectLines ? text + " …" : text;
    }

    private static string Shorten(string line) => CutText.Of(ShownText.Of(line), MaxLineCharacters);
}
