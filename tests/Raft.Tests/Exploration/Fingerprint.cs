using System.Buffers;
using System.Collections;
using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Reflection;
using System.Runtime.InteropServices;
using WebEtcd.Raft.Tests.Worlds;

namespace WebEtcd.Raft.Tests.Exploration;

/// <summary>
/// Hashes all fields that an object reaches into 128 bits, and collections by their content.
/// It uses reflection, so that no new field of the core can be forgotten.
/// </summary>
internal sealed class Fingerprint
{
    private const BindingFlags OwnFields =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private const long End = long.MinValue;

    private static readonly ConcurrentDictionary<Type, Action<Fingerprint, object>> Writers = [];

    /// <summary>These are the same in all states of one member.</summary>
    private static readonly Type[] Constant = [typeof(Random), typeof(ArrayPool<byte>), typeof(GroupSettings), typeof(RaftConfig)];

    private readonly List<long> _words = [];
    private readonly List<object> _ancestors = [];

    public UInt128 Of(object root)
    {
        _words.Clear();
        Add(root);
        return XxHash128.HashToUInt128(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_words)));
    }

    private void Add(object? value)
    {
        switch (value)
        {
            case null:
                _words.Add(End + 1);
                break;
            case ulong number:
                _words.Add((long)number);
                break;
            case int or bool or Enum:
                _words.Add(value.GetHashCode());
                break;
            default:
                Writers.GetOrAdd(value.GetType(), WriterOf)(this, value);
                break;
        }
    }

    private static Action<Fingerprint, object> WriterOf(Type type)
    {
        if (type.IsPrimitive)
        {
            return (hash, value) => hash._words.Add(Convert.ToInt64(value));
        }

        if (type == typeof(ReadOnlyMemory<byte>))
        {
            return (hash, value) => hash.AddItems(((ReadOnlyMemory<byte>)value).ToArray());
        }

        if (type == typeof(EntryBuffer))
        {
            return (hash, value) => hash.AddItems(((EntryBuffer)value).Span.ToArray());
        }

        if (type.IsAssignableTo(typeof(IEnumerable)))
        {
            return (hash, value) => hash.AddItems((IEnumerable)value);
        }

        FieldInfo[] fields = [.. FieldsOf(type).Where(field => !Constant.Any(field.FieldType.IsAssignableTo))];
        return (hash, value) => hash.AddFields(value, fields);
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(OwnFields).Concat(FieldsOf(type.BaseType));

    private void AddItems(IEnumerable items)
    {
        foreach (object item in items)
        {
            Add(item);
        }

        _words.Add(End);
    }

    private void AddFields(object value, FieldInfo[] fields)
    {
        for (int depth = 0; depth < _ancestors.Count; depth++)
        {
            if (ReferenceEquals(_ancestors[depth], value))
            {
                _words.Add(depth);
                return;
            }
        }

        _words.Add(value.GetType().TypeHandle.Value);
        _ancestors.Add(value);
        foreach (FieldInfo field in fields)
        {
            Add(field.GetValue(value));
        }

        _ancestors.RemoveAt(_ancestors.Count - 1);
    }
}
