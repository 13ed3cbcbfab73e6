using Microsoft.AspNetCore.Components;
using Microsoft.JSInterop;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Values;

namespace WebEtcd.Dashboard.Layout;

/// <summary>
/// The views that a user saved, newest first. The browser stores them (<c>wwwroot/js/views.js</c>). Other scripts of the site can change the stored list, so only addresses of
/// pages of this node are accepted. Not thread-safe.
/// </summary>
public sealed class SavedViews(IJSRuntime script, NavigationManager navigation, OwnAddress own, IServiceProvider services)
{
    public const int Most = 100;

    public const int MaxNameLength = 100;
    private const int MaxAddressLength = 4096;

    private readonly PageEntry[] _pages = [.. PageDirectory.Of(services)];

    public event Action? Changed;

    /// <summary>Raised when the user opens the dialog with the list of saved views.</summary>
    public event Action? Opening;

    /// <summary>The saved views, as the browser stored them at the last read.</summary>
    public IReadOnlyList<SavedView> All { get; private set; } = [];

    /// <summary>The current address in its saved form.</summary>
    public string Here => own.Address ?? navigation.ToBaseRelativePath(navigation.Uri).Split('#')[0];

    /// <summary>Returns the saved view with an address; null if no saved view has this address.</summary>
    public SavedView? Find(string address) => All.FirstOrDefault(view => view.Address == address);

    /// <summary>The default name of an address; null when it cannot be saved.</summary>
    public string? Suggest(string address) =>
        address.Length <= MaxAddressLength && PlaceName.Of(_pages, address) is { } place ? Shorten(place.Name) : null;

    /// <summary>Entries of the palette.</summary>
    public IEnumerable<PaletteItem> Items() => All.Select(view =>
    {
        string defaultName = Suggest(view.Address) ?? "";
        return new PaletteItem(PaletteOffers.Saved, view.Name, defaultName == view.Name ? "" : defaultName, "star", view.Address) { SearchWords = defaultName };
    });

    public void Open() => Opening?.Invoke();

    /// <summary>Reads the list from the browser, since another tab may have changed it.</summary>
    public async Task LoadAsync() => Accept(await script.InvokeAsync<SavedView[]?>("webetcdViews.read") ?? []);

    /// <summary>Saves or renames a view. An empty name means the default name.</summary>
    /// <returns>An error message; null when it was saved.</returns>
    public async Task<string?> SaveAsync(string address, string name)
    {
        if (Suggest(address) is not { } suggested)
        {
            return "This address is too long to be saved.";
        }

        await LoadAsync();
        SavedView view = new(name.Trim().Length == 0 ? suggested : Shorten(name.Trim()), address);
        if (Find(address) is { } old)
        {
            return await StoreAsync([.. All.Select(item => item == old ? view : item)]);
        }

        return All.Count >= Most ? $"{Most} views are saved, which is the limit. Remove one first." : await StoreAsync([view, .. All]);
    }

    /// <returns>An error message; null when it was removed.</returns>
    public async Task<string?> RemoveAsync(string address)
    {
        await LoadAsync();
        return await StoreAsync([.. All.Where(view => view.Address != address)]);
    }

    private async Task<string?> StoreAsync(SavedView[] views)
    {
        if (!await script.InvokeAsync<bool>("webetcdViews.write", [views]))
        {
            return "This browser does not let the page store anything.";
        }

        Accept(views);
        return null;
    }

    private void Accept(IEnumerable<SavedView> views)
    {
        SavedView[] acceptedViews = [.. views
            .Where(view => view is { Name.Length: > 0, Address.Length: > 0 } && Suggest(view.Address) is not null)
            .Select(view => view with { Name = Shorten(view.Name) })
            .DistinctBy(view => view.Address)
            .Take(Most)];
        if (!acceptedViews.SequenceEqual(All))
        {
            All = acceptedViews;
            Changed?.Invoke();
        }
    }

    private static string Shorten(string name) => name.Length <= MaxNameLength ? name : CutText.Of(name, MaxNameLength - 1);
}

/// <summary>An address of the dashboard that a user saved under a name.</summary>
/// <param name="Address">Relative to the base of the dashboard.</param>
public sealed record SavedView(string Name, string Address);
