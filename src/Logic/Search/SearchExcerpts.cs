using System.Text;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Search;

internal static class SearchExcerpts
{
    /// <summary>An <see cref="ExcerptSource"/> that shows Kubernetes objects as YAML, and can leave out secrets.</summary>
    public static byte[]? SourceOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool hidesSecrets)
    {
        byte[]? hidden = hidesSecrets ? Secrets.Hide(key, value) : null;
        try
        {
            if (KubernetesEnvelope.IsEnvelope(value) && KubernetesYaml.Of(hidden ?? value.ToArray()) is { } yaml)
            {
                return Encoding.UTF8.GetBytes(HiddenValue.WithoutHashes(yaml.Text));
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // A damaged object gets no excerpt. The node would take an exception for a failure of its store.
            return [];
        }

        return hidden is null ? null : Encoding.UTF8.GetBytes(HiddenValue.WithoutHashes(Encoding.UTF8.GetString(hidden)));
    }
}
