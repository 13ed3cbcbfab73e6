using WebEtcd.Peers;

namespace WebEtcd.Node.Hosting;

/// <summary>What a node calls in its services. They are created after the node, so it gets them when it starts.</summary>
/// <param name="OverQuota">Proposes the NOSPACE alarm. It must return at once.</param>
/// <param name="Removed">Called at least once when this member was removed from the cluster, on any thread.</param>
internal sealed record ServiceHooks(IEnumerable<PeerCall> PeerCalls, Action OverQuota, Action Removed);

internal sealed record PeerCall(PeerMethod Method, PeerCallHandler Answer);

/// <summary>The connections that no constructor can make, because the parts depend on each other. A node checks them when it starts.</summary>
internal sealed class LateBindings
{
    private readonly List<(string Name, Func<bool> IsBound)> _bindings = [];

    public Late<T> Declare<T>()
        where T : class
    {
        var late = new Late<T>();
        Expect(typeof(T).Name, () => late.IsBound);
        return late;
    }

    /// <summary>Adds a connection that a part keeps itself.</summary>
    public void Expect(string name, Func<bool> isBound) => _bindings.Add((name, isBound));

    /// <exception cref="InvalidOperationException">A connection is missing, which is a bug.</exception>
    public void RequireAll()
    {
        string[] missing = [.. _bindings.Where(static binding => !binding.IsBound()).Select(static binding => binding.Name)];
        if (missing.Length > 0)
        {
            throw new InvalidOperationException($"The node cannot start, because these parts are not connected: {string.Join(", ", missing)}.");
        }
    }
}

/// <summary>A part that is created after its users. It is bound before the node's threads start, so they read it without a lock.</summary>
internal sealed class Late<T>
    where T : class
{
    private T? _value;

    public bool IsBound => _value is not null;

    public T Value => _value ?? throw new InvalidOperationException($"{typeof(T).Name} is used before it is bound.");

    public T Bind(T value) => _value = _value is null ? value : throw new InvalidOperationException($"{typeof(T).Name} is bound twice.");
}
