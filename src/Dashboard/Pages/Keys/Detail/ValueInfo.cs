using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>The formats and the Kubernetes object of a value.</summary>
/// <param name="Revision">Revision of the version that has this value.</param>
/// <param name="Formats">Formats that can show the value; the most suitable first.</param>
/// <param name="Kubernetes">The value as a Kubernetes object; null for any other value.</param>
internal sealed record ValueInfo(long Revision, IReadOnlyList<ValueFormat> Formats, KubernetesYaml? Kubernetes)
{
    /// <summary>The kubectl command that edits the object; null for other values.</summary>
    public string? EditCommand => Kubernetes?.EditWords is { } words ? string.Join(' ', words.Select(word => ShellText.Quote(word))) : null;

    public static ValueInfo Of(KeyValue kv) => new(kv.ModRevision, ValueText.Formats(kv.Value.Memory), KubernetesYaml.Of(kv.Value.Memory));
}
