using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys.Browse;

/// <summary>The selected rows of a table of keys.</summary>
public sealed class KeySelection
{
    private readonly Dictionary<string, FolderEntry> _selected = new(StringComparer.Ordinal);
    private string? _lastClicked;

    public int Count => _selected.Count;

    /// <summary>Number of selected keys, with those in selected folders.</summary>
    public long KeyCount => _selected.Values.Sum(entry => entry.KeyCount);

    /// <summary><see cref="KeyCount"/> as text; null when nothing is selected.</summary>
    public string? KeyCountText => Count == 0 ? null : Units.Count(KeyCount) + (CountIsLowerBound ? "+" : "");

    /// <summary>A selected folder was too large to be counted completely.</summary>
    public bool CountIsLowerBound => _selected.Values.Any(entry => entry.CountIsLowerBound);

    /// <summary>The selected rows, in key order.</summary>
    public IReadOnlyList<FolderEntry> Entries => [.. _selected.Values.OrderBy(entry => entry.Name, Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right)))];

    public bool Has(FolderEntry entry) => _selected.ContainsKey(KeyText.Format(entry.Name));

    /// <summary>Selects or deselects a row. With <paramref name="extends"/>, all rows back to the last clicked one get the same state.</summary>
    public void Toggle(IReadOnlyList<FolderEntry> rows, int row, bool extends)
    {
        string name = KeyText.Format(rows[row].Name);
        bool selects = !_selected.ContainsKey(name);
        int last = extends && _lastClicked is { } lastClicked ? IndexOf(rows, lastClicked) : -1;
        int from = last < 0 ? row : last;
        for (int i = Math.Min(from, row); i <= Math.Max(from, row); i++)
        {
            if (selects)
            {
                _selected[KeyText.Format(rows[i].Name)] = rows[i];
            }
            else
            {
                _selected.Remove(KeyText.Format(rows[i].Name));
            }
        }

        _lastClicked = name;
    }

    /// <summary>Selects all rows, or deselects them when all are selected.</summary>
    public void ToggleAll(IReadOnlyList<FolderEntry> rows)
    {
        bool deselectsAll = rows.Count > 0 && _selected.Count == rows.Count;
        _selected.Clear();
        foreach (FolderEntry entry in deselectsAll ? [] : rows)
        {
            _selected[KeyText.Format(entry.Name)] = entry;
        }
    }

    public void Clear() => _selected.Clear();

    /// <summary>Deselects rows that no longer exist.</summary>
    public void KeepOnly(IReadOnlyList<FolderEntry> rows)
    {
        if (_selected.Count == 0)
        {
            return;
        }

        var rowsByName = rows.ToDictionary(entry => KeyText.Format(entry.Name), StringComparer.Ordinal);
        foreach (string name in _selected.Keys.ToArray())
        {
            if (rowsByName.TryGetValue(name, out FolderEntry? currentRow))
            {
                _selected[name] = currentRow;
            }
            else
            {
                _selected.Remove(name);
            }
        }
    }

    private static int IndexOf(IReadOnlyList<FolderEntry> rows, string name)
    {
        for (int i = 0; i < rows.Count; i++)
        {
            if (KeyText.Format(rows[i].Name) == name)
            {
                return i;
            }
        }

        return -1;
    }
}
