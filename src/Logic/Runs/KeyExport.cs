using WebEtcd.Logic.Files;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>The keys of an export, at one revision.</summary>
/// <param name="Folder">The folder that all names start with.</param>
internal sealed record KeyExport(byte[] Folder, long Revision, IReadOnlyList<NamedValue> Values)
{
    /// <summary>The keys of locks and elections that are left out. Imported without their leases, they would block for ever.</summary>
    public int OmittedLocks { get; init; }

    /// <exception cref="InvalidDataException">The keys are too large for one file.</exception>
    public static async Task<KeyExport> ReadAsync(IKeyValueService keys, KeyScope scope, int mostBytes, CallContext call)
    {
        int locks = 0;
        bool IsExported(KeyValue kv)
        {
            bool isLock = QueueKey.TryName(kv.Key.Span, kv.Lease, out _);
            locks += isLock ? 1 : 0;
            return !isLock;
        }

        KeyReader reader = new(keys) { IsWanted = IsExported };
        long totalBytes = 0;
        List<NamedValue> values = await reader.ReadAsync(
            scope,
            keysOnly: false,
            kv => (totalBytes += kv.Key.Length + kv.Value.Length) <= mostBytes
                ? new NamedValue(kv.Key.ToByteArray(), kv.Value.ToByteArray())
                : throw new InvalidDataException($"These are more than {Units.Bytes(mostBytes)}: export folder by folder."),
            call);
        return new KeyExport(scope.Folder, reader.Revision, values) { OmittedLocks = locks };
    }

    /// <param name="isRelative">Leave the folder out of the names, so that the file can be imported into another one.</param>
    public IEnumerable<NamedValue> WithNamesInFile(bool isRelative) =>
        isRelative ? Values.Select(value => value with { Name = value.Name[Folder.Length..] }) : Values;

    /// <exception cref="InvalidDataException">The format cannot contain one of the names, or the text is too large.</exception>
    public byte[] Write(KeyFileFormat format, bool isRelative, long mostTextBytes) =>
        KeyFiles.Write(format, [.. WithNamesInFile(isRelative)], isRelative ? [] : Folder, isRelative && Folder.Length > 0, mostTextBytes);
}
