using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>The formats and the Kubernetes object of a value.</summary>
/// <param name="Formats">Formats that can show the value; the most suitable first.</param>
/// <param name="IsManaged">The value is a Kubernetes object that is not known to be damaged, so the page does not change it.</param>
/// <param name="EditCommand">The kubectl command that edits the object; null for other values, and if its name is not known.</param>
internal sealed record ValueInfo(IReadOnlyList<ValueFormat> Formats, bool IsManaged, string? EditCommand)
{
    public static ValueInfo Of(KeyValue kv)
    {
        ReadOnlyMemory<byte> value = kv.Value.Memory;
        (bool isManaged, IReadOnlyList<string>? words) = Interpretation.Run<(bool, IReadOnlyList<string>?)>(
            () => KubernetesYaml.Of(value) is { } yaml ? (true, yaml.EditWords) : (false, null),
            _ => (KubernetesYaml.IsObject(value), null));
        string? command = words is null ? null : string.Join(' ', words.Select(word => ShellText.Quote(word)));
        return new ValueInfo(ValueText.Formats(value), isManaged, command);
    }
}
