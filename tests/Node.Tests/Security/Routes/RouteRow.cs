namespace WebEtcd.Node.Tests.Security.Routes;

/// <summary>The callers of the tables, each with more rights than the one before.</summary>
internal enum Caller
{
    /// <summary>Has not signed in.</summary>
    Anonymous,

    /// <summary>A user without a role.</summary>
    User,

    /// <summary>May read the folder <c>team/</c>.</summary>
    Reader,

    /// <summary>May also write it, and owns the unfinished bulk operation and the named token.</summary>
    Writer,

    Root,
}

/// <summary>A call of a route, and who may make it. <see cref="RouteLab"/> has the data, and fills in the words that begin with "$".</summary>
/// <param name="Route">The method and the pattern of the route, after <c>/api/v1/</c>.</param>
/// <param name="Need">The first caller who is allowed.</param>
/// <param name="Target">The path and query of the call.</param>
/// <param name="Proof">A text that is in the responses to allowed callers, and in no others.</param>
internal sealed record RouteRow(string Route, Caller Need, string Target, string Proof, string? Body = null)
{
    /// <summary>The status for allowed callers.</summary>
    public int Status { get; init; } = 200;

    /// <summary>The status for the other users. It is 200 if the response only leaves something out, and 404 if it hides an item.</summary>
    public int Refusal { get; init; } = 403;

    /// <summary>Whether the route only says that the path is wrong, and calls no service.</summary>
    public bool ExplainsWrongPath { get; init; }

    public override string ToString() => $"{Route.Split(' ')[0]} {Target} {Body} ({Need})";
}

/// <summary>A call of a hub's stream. Its first item has the <paramref name="Proof"/> only for allowed callers.</summary>
/// <param name="Arguments">The elements of a JSON array.</param>
internal sealed record HubRow(string Method, Caller Need, string Arguments, string Proof)
{
    public override string ToString() => $"{Method}({Arguments}) ({Need})";
}
