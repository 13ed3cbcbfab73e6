namespace WebEtcd.Shared.Values;

/// <summary>
/// The name and colour by which people tell one cluster from another. It is a setting of each process and no part of the data,
/// so that a restored backup or a following copy does not take the name of its source.
/// </summary>
/// <param name="Name">One line of text; empty for a cluster without a name.</param>
/// <param name="Color">One of <see cref="Colors"/>.</param>
public sealed record ClusterLabel(string Name, string Color)
{
    public const string DefaultColor = "gray";

    /// <summary>The dashboard has a style for each.</summary>
    public static readonly IReadOnlyList<string> Colors = ["red", "orange", "yellow", "green", "blue", "purple", DefaultColor];

    public static readonly ClusterLabel None = new("", DefaultColor);

    public bool HasName => Name.Length > 0;

    /// <summary>The title of a browser tab. The name comes first, because a narrow tab shows only the start.</summary>
    public string TitleOf(string page) => HasName ? $"{Name} · {page} · WebEtcd" : $"{page} · WebEtcd";
}
