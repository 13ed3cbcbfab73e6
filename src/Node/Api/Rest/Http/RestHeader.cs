using Microsoft.OpenApi;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>A header of a response. Pages of other origins may read all of these.</summary>
internal sealed record RestHeader(string Name, JsonSchemaType Type, string Description)
{
    public static RestHeader ETag { get; } = new("ETag", JsonSchemaType.String, "The revision of the key's last change, in quotes.");

    public static RestHeader Revision { get; } =
        new("Etcd-Revision", JsonSchemaType.Integer, "The store's revision at this read; for a list, the list's revision.");

    public static RestHeader ReadRevision { get; } = new("Etcd-Read-Revision", JsonSchemaType.Integer, "The revision that was read.");

    public static RestHeader CreateRevision { get; } =
        new("Etcd-Create-Revision", JsonSchemaType.Integer, "The revision that created the key.");

    public static RestHeader Version { get; } =
        new("Etcd-Version", JsonSchemaType.Integer, "The number of writes to the key, starting at 1.");

    public static RestHeader Lease { get; } = new("Etcd-Lease", JsonSchemaType.String, "The key's lease, if it has one.");

    public static RestHeader Run { get; } = new("Etcd-Run", JsonSchemaType.String, "The ID of the bulk operation, if one has started.");

    public static RestHeader OtherValues { get; } =
        new("Etcd-Other-Values", JsonSchemaType.Integer, "With 'jsonValues', the number of values that were left out.");

    public static RestHeader OmittedLocks { get; } =
        new("Etcd-Omitted-Locks", JsonSchemaType.Integer, "The number of keys of locks and elections that are left out, if there are any.");

    public static RestHeader FileName { get; } = new("Content-Disposition", JsonSchemaType.String, "Suggests a name for the file.");

    public static RestHeader[] OfValue { get; } = [ETag, Revision, ReadRevision, CreateRevision, Version, Lease];

    public static RestHeader[] All { get; } = [.. OfValue, Run, OtherValues, OmittedLocks, FileName];
}
