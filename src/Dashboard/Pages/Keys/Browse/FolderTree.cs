using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Browse;

/// <summary>The tree of folders beside the table. Reads the subfolders of a folder when it is opened, and those of all open folders again when keys have changed.</summary>
internal sealed class FolderTree(IKeyBrowserService browser)
{
    /// <summary>Maximum number of subfolders of one folder in the tree. The table shows all of them.</summary>
    public const int MaxFolders = 200;

    // Maximum number of requests to find the subfolders of one folder. Each request searches some thousand keys.
    private const int MaxPages = 20;

    // The tree is read and rendered by recursion. The table shows deeper folders.
    private const int MaxOpenedLevels = 64;

    private readonly HashSet<string> _openedFolders = new(StringComparer.Ordinal);
    private readonly HashSet<string> _closedFolders = new(StringComparer.Ordinal);
    private long _revision;

    public TreeFolder Root { get; private set; } = new("All keys", [], 0, false);

    /// <summary>Reads the tree at a revision (0 for the current revision). Opens the path to a folder, and the folders that the user has opened.</summary>
    public async Task LoadAsync(byte[] folder, long revision, CallContext call)
    {
        _revision = revision;
        TreeFolder root = new("All keys", [], 0, false);
        await OpenAsync(root, folder, level: 0, call);
        Root = root;
    }

    /// <summary>Lets the tree show the path to a folder, also where the user has closed it.</summary>
    public void Reveal(byte[] folder)
    {
        _closedFolders.RemoveWhere(closed => KeyText.Parse(closed) is var start && folder.Length > start.Length && folder.StartsWith(start));
    }

    /// <summary>Opens or closes a folder for the user.</summary>
    public async Task ToggleAsync(TreeFolder folder, CallContext call)
    {
        string name = KeyText.Format(folder.Prefix);
        folder.IsOpen = !folder.IsOpen;
        (folder.IsOpen ? _openedFolders : _closedFolders).Add(name);
        (folder.IsOpen ? _closedFolders : _openedFolders).Remove(name);
        if (folder is { IsOpen: true, Folders: null })
        {
            await ReadAsync(folder, call);
        }
    }

    private async Task OpenAsync(TreeFolder folder, byte[] path, int level, CallContext call)
    {
        folder.IsOpen = true;
        await ReadAsync(folder, call);
        AddMissingPart(folder, path);
        foreach (TreeFolder subfolder in folder.Folders!)
        {
            string name = KeyText.Format(subfolder.Prefix);
            bool isOnPath = path.Length > subfolder.Prefix.Length && path.AsSpan().StartsWith(subfolder.Prefix);
            if (_openedFolders.Contains(name) || (isOnPath && level < MaxOpenedLevels && !_closedFolders.Contains(name)))
            {
                await OpenAsync(subfolder, path, level + 1, call);
            }
        }
    }

    // The open folder may come after the subfolders that were read.
    private static void AddMissingPart(TreeFolder folder, byte[] path)
    {
        if (folder.HasMore && path.Length > folder.Prefix.Length && !folder.Folders!.Any(subfolder => path.AsSpan().StartsWith(subfolder.Prefix)))
        {
            // A leading slash belongs to the first name.
            int searchStart = folder.Prefix.Length + (folder.Prefix.Length == 0 && path[0] == (byte)'/' ? 1 : 0);
            byte[] part = path[..(Array.IndexOf(path, (byte)'/', searchStart) + 1)];
            folder.Folders = part.Length == 0 ? folder.Folders : [.. folder.Folders!, new TreeFolder(RowName.Short(part, folder.Prefix), part, 0, false)];
        }
    }

    private async Task ReadAsync(TreeFolder folder, CallContext call)
    {
        List<TreeFolder> subfolders = [];
        byte[]? cursor = null;
        int pages = 0;
        try
        {
            do
            {
                FolderQuery query = new(folder.Prefix, (byte)'/', default, cursor, MaxFolders - subfolders.Count) { Revision = _revision, AsPaths = true, FoldersOnly = true };
                FolderPage page = await browser.ListFolderAsync(query, call);
                subfolders.AddRange(page.Entries.Select(entry => new TreeFolder(RowName.Short(entry.Name, folder.Prefix), entry.Name, entry.KeyCount, entry.CountIsLowerBound)
                {
                    Folders = entry.MayHoldFolders ? null : [],
                }));
                cursor = page.NextCursor;
            }
            while (cursor is not null && subfolders.Count < MaxFolders && ++pages < MaxPages);
        }
        catch (EtcdException)
        {
            // The table shows the error.
        }

        (folder.Folders, folder.HasMore) = (subfolders, cursor is not null);
    }
}

/// <summary>A folder in the tree.</summary>
/// <param name="Name">Name relative to the parent folder. A folder that contains only another folder is merged with it: "a/b/".</param>
/// <param name="KeyCount">Number of keys; 0 if it was not read.</param>
/// <param name="CountIsLowerBound">The folder was too large to be counted completely.</param>
public sealed record TreeFolder(string Name, byte[] Prefix, long KeyCount, bool CountIsLowerBound)
{
    /// <summary>The subfolders; null until they are read.</summary>
    public IReadOnlyList<TreeFolder>? Folders { get; set; }

    /// <summary>Whether there are more subfolders than <see cref="Folders"/> contains.</summary>
    public bool HasMore { get; set; }

    public bool IsOpen { get; set; }
}
