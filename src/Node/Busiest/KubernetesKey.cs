using System.Text;

namespace WebEtcd.Node.Busiest;

/// <summary>Kind and namespace of a Kubernetes object, from its key: <c>/registry/[GROUP/]RESOURCE/[NAMESPACE/]NAME</c>.</summary>
/// <param name="Kind">The resource as kubectl names it.</param>
/// <param name="Folder">The folder of all objects of the kind.</param>
/// <param name="Namespace">Null for an object that belongs to no namespace.</param>
internal sealed record KubernetesKey(string Kind, string Folder, string? Namespace)
{
    /// <summary>The default of the API server's --etcd-prefix, and that of OpenShift.</summary>
    public static readonly IReadOnlyList<string> Roots = ["/registry/", "/kubernetes.io/"];

    /// <summary>Resources that are stored under another name.</summary>
    private static readonly Dictionary<string, string> Kinds = new(StringComparer.Ordinal)
    {
        ["minions"] = "nodes",
        ["controllers"] = "replicationcontrollers",
        ["ingress"] = "ingresses",
        ["services/specs"] = "services",
        ["services/endpoints"] = "endpoints",
    };

    /// <summary>A key that every API server creates. Other programs use a folder named "registry" too.</summary>
    public static string MarkerOf(string root) => root + "namespaces/default";

    /// <summary>Returns null for a key that is not that of an object.</summary>
    public static KubernetesKey? Parse(ReadOnlySpan<byte> key, string root)
    {
        string text = Encoding.UTF8.GetString(key);
        string[] parts = text.StartsWith(root, StringComparison.Ordinal) ? text[root.Length..].Split('/') : [];
        if (parts.Length < 2)
        {
            return null;
        }

        bool hasGroup = parts[0].Contains('.', StringComparison.Ordinal);
        int kindParts = hasGroup || parts[0] == "services" ? 2 : 1;
        if (parts.Length <= kindParts)
        {
            return null;
        }

        string stored = string.Join('/', parts[..kindParts]);
        string kind = hasGroup ? $"{parts[1]}.{parts[0]}" : Kinds.GetValueOrDefault(stored, stored);
        return new KubernetesKey(kind, $"{root}{stored}/", parts.Length > kindParts + 1 ? parts[kindParts] : null);
    }
}
