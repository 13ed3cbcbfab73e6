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
        if (KubernetesEnvelope.IsEnvelope(value))
        {
            byte[] shown = hidden ?? value.ToArray();
            if (KubernetesYaml.Of(shown) is { } yaml)
            {
                return Encoding.UTF8.GetBytes(HiddenValue.WithoutHashes(yaml.Text));
            }

            // The YAML of a Secret never has its values, so its bytes must not take that place.
            if (KubernetesYaml.IsSecret(shown))
            {
                return [];
            }
        }

        return hidden is null ? null : Encoding.UTF8.GetBytes(HiddenValue.WithoutHashes(Encoding.UTF8.GetString(hidden)));
    }
}
